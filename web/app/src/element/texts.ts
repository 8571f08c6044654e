// The texts that only the embedded chat has.
import { language } from '../i18n.js';

const en = {
  connecting: 'Connecting…',
  cannotConnect: 'Can’t connect to the chat. Trying again…',
  loggedOut: 'Log in to use the chat.',
  unavailable: 'The chat is not available.',
  noChats: 'No chats yet',
  moreChats: 'Show more chats',
  actions: 'Message actions',
  tooManyFiles: (most: number): string => `A message can have at most ${String(most)} files.`,
};
const es: typeof en = {
  connecting: 'Conectando…',
  cannotConnect: 'No se puede conectar con el chat. Reintentando…',
  loggedOut: 'Inicia sesión para usar el chat.',
  unavailable: 'El chat no está disponible.',
  noChats: 'Aún no hay chats',
  moreChats: 'Mostrar más chats',
  actions: 'Acciones del mensaje',
  tooManyFiles: (most) => `Un mensaje puede tener como máximo ${String(most)} archivos.`,
};
const ar: typeof en = {
  connecting: 'جارٍ الاتصال…',
  cannotConnect: 'تعذّر الاتصال بالدردشة. تجري إعادة المحاولة…',
  loggedOut: 'سجّل الدخول لاستخدام الدردشة.',
  unavailable: 'الدردشة غير متاحة.',
  noChats: 'لا توجد دردشات بعد',
  moreChats: 'عرض المزيد من الدردشات',
  actions: 'إجراءات الرسالة',
  tooManyFiles: (most) => `يمكن أن تحتوي الرسالة على ${String(most)} ملفات كحد أقصى.`,
};

const translations: Record<string, typeof en> = { es, ar };

export function elementTexts(): typeof en {
  return translations[language.value] ?? en;
}
