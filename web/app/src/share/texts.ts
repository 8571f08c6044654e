// The texts of sharing into the app. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  title: 'Share to a chat',
  review: 'Choose a chat. You can review before sending.',
  gone: 'These items are no longer available. Share them again.',
  empty: 'Nothing arrived from the other app. Open a chat and attach the files there instead.',
  notStored: 'The shared items could not be saved. Free some storage, or attach the files in a chat instead.',
  tooLarge: (limit: string): string =>
    `The shared text is too long, or the files exceed ${limit}. Open a chat and add them there instead.`,
};

const es: typeof en = {
  title: 'Compartir en un chat',
  review: 'Elige un chat. Podrás revisarlo todo antes de enviarlo.',
  gone: 'Estos elementos ya no están disponibles. Vuelve a compartirlos.',
  empty: 'No llegó nada de la otra app. Abre un chat y adjunta los archivos allí.',
  notStored: 'No se pudo guardar lo compartido. Libera espacio o adjunta los archivos en un chat.',
  tooLarge: (limit) =>
    `El texto compartido es demasiado largo o los archivos superan ${limit}. Abre un chat y añádelos allí.`,
};

const ar: typeof en = {
  title: 'مشاركة في دردشة',
  review: 'اختر دردشة. يمكنك مراجعة كل شيء قبل إرساله.',
  gone: 'لم تعد هذه العناصر متاحة. شاركها مرة أخرى.',
  empty: 'لم يصل شيء من التطبيق الآخر. افتح دردشة وأرفق الملفات فيها.',
  notStored: 'تعذّر حفظ العناصر المشارَكة. أخلِ بعض المساحة، أو أرفق الملفات في دردشة.',
  tooLarge: (limit) => `النص المشارَك طويل جدًا، أو يتجاوز حجم الملفات ${limit}. افتح دردشة وأضفها فيها.`,
};

const translations: Record<string, typeof en> = { es, ar };

export function shareTexts(): typeof en {
  return translations[language.value] ?? en;
}
