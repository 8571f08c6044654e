// The names of the settings' pages. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  titles: {
    notifications: 'Notifications',
    privacy: 'Privacy',
    appearance: 'Appearance',
    storage: 'Storage and data',
    devices: 'Devices',
    account: 'Account',
  },
  storage: {
    media: 'Photos and files',
    other: 'Messages, drafts and the app',
    clear: 'Clear photos and files',
    cleared: 'Cleared. Photos and files are downloaded again when you view them.',
    budget: (size: string): string =>
      `This browser keeps up to ${size} of recent photos and files for offline use. They also stay on the server.`,
    dataSaver: 'Data saver',
    dataSaverMeans: 'Download only small versions of photos and short voice messages until you ask for more.',
  },
  nobodyBlocked: 'You haven’t blocked anyone.',
  summaries: {
    notifications: 'Sounds, do not disturb, quiet hours',
    privacy: 'Who sees what, blocked people',
    appearance: 'Theme, language, keyboard',
    storage: 'Space in this browser, data saver',
    devices: 'Where you are logged in',
    account: 'Password, security, your data',
  },
};

const es: typeof en = {
  titles: {
    notifications: 'Notificaciones',
    privacy: 'Privacidad',
    appearance: 'Apariencia',
    storage: 'Almacenamiento y datos',
    devices: 'Dispositivos',
    account: 'Cuenta',
  },
  storage: {
    media: 'Fotos y archivos',
    other: 'Mensajes, borradores y la aplicación',
    clear: 'Vaciar fotos y archivos',
    cleared: 'Listo. Las fotos y los archivos se descargan de nuevo al verlos.',
    budget: (size) =>
      `Este navegador guarda hasta ${size} de fotos y archivos recientes para usarlos sin conexión. ` +
      `También siguen en el servidor.`,
    dataSaver: 'Ahorro de datos',
    dataSaverMeans: 'Descarga solo versiones pequeñas de las fotos y mensajes de voz cortos hasta que pidas más.',
  },
  nobodyBlocked: 'No has bloqueado a nadie.',
  summaries: {
    notifications: 'Sonidos, no molestar, horarios',
    privacy: 'Quién ve qué, personas bloqueadas',
    appearance: 'Tema, idioma, teclado',
    storage: 'Espacio en este navegador, ahorro de datos',
    devices: 'Dónde has iniciado sesión',
    account: 'Contraseña, seguridad, tus datos',
  },
};

const ar: typeof en = {
  titles: {
    notifications: 'الإشعارات',
    privacy: 'الخصوصية',
    appearance: 'المظهر',
    storage: 'التخزين والبيانات',
    devices: 'الأجهزة',
    account: 'الحساب',
  },
  storage: {
    media: 'الصور والملفات',
    other: 'الرسائل والمسودات والتطبيق',
    clear: 'مسح الصور والملفات',
    cleared: 'تم المسح. تُنزَّل الصور والملفات مجددًا عند عرضها.',
    budget: (size) =>
      `يحتفظ هذا المتصفح بما يصل إلى ${size} من أحدث الصور والملفات للاستخدام دون اتصال، وتبقى على الخادم أيضًا.`,
    dataSaver: 'توفير البيانات',
    dataSaverMeans: 'تنزيل النسخ الصغيرة من الصور والرسائل الصوتية القصيرة فقط إلى أن تطلب المزيد.',
  },
  nobodyBlocked: 'لم تحظر أحدًا.',
  summaries: {
    notifications: 'الأصوات، عدم الإزعاج، ساعات الهدوء',
    privacy: 'من يرى ماذا، المحظورون',
    appearance: 'السمة، اللغة، لوحة المفاتيح',
    storage: 'المساحة في هذا المتصفح، توفير البيانات',
    devices: 'أين سجّلت الدخول',
    account: 'كلمة المرور، الأمان، بياناتك',
  },
};

const translations: Record<string, typeof en> = { es, ar };

export type SettingsPage = keyof typeof en.titles;

export function settingsTexts(): typeof en {
  return translations[language.value] ?? en;
}
