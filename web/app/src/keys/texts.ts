// The texts of the keyboard setting. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  keyboard: 'Keyboard',
  enterSends: 'Send with Enter',
  alwaysSends: 'Ctrl+Enter and ⌘+Enter always send. Shift+Enter starts a new line.',
};

const es: typeof en = {
  keyboard: 'Teclado',
  enterSends: 'Enviar con Intro',
  alwaysSends: 'Ctrl+Intro y ⌘+Intro siempre envían. Mayús+Intro empieza una línea nueva.',
};

const ar: typeof en = {
  keyboard: 'لوحة المفاتيح',
  enterSends: 'الإرسال بمفتاح Enter',
  alwaysSends: 'يرسل Ctrl+Enter و\u2066⌘+Enter\u2069 الرسالة دائمًا. يبدأ Shift+Enter سطرًا جديدًا.',
};

const translations: Record<string, typeof en> = { es, ar };

export function keyTexts(): typeof en {
  return translations[language.value] ?? en;
}
