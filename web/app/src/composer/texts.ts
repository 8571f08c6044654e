// The texts of the emoji picker and link previews. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  emoji: 'Emoji',
  emojiSuggestions: 'Emoji suggestions',
  recentEmoji: 'Recently used',
  otherReaction: 'Choose another emoji',
  loadingEmoji: 'Loading emoji',
  emojiUnavailable: 'Can’t load the emoji. Check your connection, then retry or reload the page.',
  alertsEveryone: 'Notify the whole group',
  removePreview: 'Remove link preview',
};

const es: typeof en = {
  emoji: 'Emojis',
  emojiSuggestions: 'Sugerencias de emojis',
  recentEmoji: 'Recientes',
  otherReaction: 'Elegir otro emoji',
  loadingEmoji: 'Cargando emojis',
  emojiUnavailable: 'No se pueden cargar los emojis. Comprueba tu conexión y reinténtalo o recarga la página.',
  alertsEveryone: 'Avisar a todo el grupo',
  removePreview: 'Quitar la vista previa del enlace',
};

const ar: typeof en = {
  emoji: 'الرموز التعبيرية',
  emojiSuggestions: 'اقتراحات الرموز التعبيرية',
  recentEmoji: 'المستخدمة مؤخرًا',
  otherReaction: 'اختيار رمز تعبيري آخر',
  loadingEmoji: 'جارٍ تحميل الرموز التعبيرية',
  emojiUnavailable: 'تعذّر تحميل الرموز التعبيرية. تحقق من اتصالك، ثم أعد المحاولة أو أعد تحميل الصفحة.',
  alertsEveryone: 'تنبيه المجموعة كلها',
  removePreview: 'إزالة معاينة الرابط',
};

const translations: Record<string, typeof en> = { es, ar };

export function writingTexts(): typeof en {
  return translations[language.value] ?? en;
}
