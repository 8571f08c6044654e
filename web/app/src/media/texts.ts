// The texts of the players and the photo viewer. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  play: 'Play',
  pause: 'Pause',
  playVideo: (name: string): string => `Play video: ${name}`,
  position: 'Position',
  positionOf: (position: string, total: string): string => `${position} of ${total}`,
  speed: (speed: string): string => `Speed: ${speed}`,
  player: 'Audio player',
  closePlayer: 'Close player',
  showMessage: 'Show in chat',
  unheard: 'Not played yet',
  notDuringCall: 'You can’t play this during a call.',
  cannotLoad: 'Can’t download the audio. Check your connection and try again.',
  previous: 'Previous photo',
  next: 'Next photo',
  zoomIn: 'Zoom in',
  zoomOut: 'Zoom out',
  share: 'Share',
  load: (size: string): string => `Load photo (${size})`,
  retry: 'Download failed. Retry',
  unavailable: 'This file is no longer available.',
  unsupported: 'This browser can’t open this file. Download it instead.',
  waitsForConnection: 'Waiting for a connection',
  notUploaded: 'This file has not been uploaded yet. Try again after it is sent.',
  notAnImage: 'This browser can’t open that image. Choose a JPEG, PNG or WebP file.',
  cannotResize: (limit: string): string =>
    `Your browser’s privacy settings prevent resizing this photo. ` +
    `Allow canvas access for this site, or choose a JPEG, PNG or WebP file under ${limit}.`,
};

const es: typeof en = {
  play: 'Reproducir',
  pause: 'Pausar',
  playVideo: (name) => `Reproducir video: ${name}`,
  position: 'Posición',
  positionOf: (position, total) => `${position} de ${total}`,
  speed: (speed) => `Velocidad: ${speed}`,
  player: 'Reproductor de audio',
  closePlayer: 'Cerrar reproductor',
  showMessage: 'Mostrar en el chat',
  unheard: 'Sin escuchar',
  notDuringCall: 'No puedes reproducir esto durante una llamada.',
  cannotLoad: 'No se puede descargar el audio. Comprueba tu conexión e inténtalo de nuevo.',
  previous: 'Foto anterior',
  next: 'Foto siguiente',
  zoomIn: 'Acercar',
  zoomOut: 'Alejar',
  share: 'Compartir',
  load: (size) => `Cargar foto (${size})`,
  retry: 'Error de descarga. Reintentar',
  unavailable: 'Este archivo ya no está disponible.',
  unsupported: 'Este navegador no puede abrir el archivo. Descárgalo.',
  waitsForConnection: 'Esperando conexión',
  notUploaded: 'Este archivo aún no se ha subido. Inténtalo cuando se haya enviado.',
  notAnImage: 'Este navegador no puede abrir esa imagen. Elige un archivo JPEG, PNG o WebP.',
  cannotResize: (limit) =>
    `Los ajustes de privacidad del navegador impiden reducir esta foto. ` +
    `Permite el acceso a canvas en este sitio o elige un archivo JPEG, PNG o WebP de menos de ${limit}.`,
};

const ar: typeof en = {
  play: 'تشغيل',
  pause: 'إيقاف مؤقت',
  playVideo: (name) => `تشغيل الفيديو: ${name}`,
  position: 'الموضع',
  positionOf: (position, total) => `${position} من ${total}`,
  speed: (speed) => `السرعة: ${speed}`,
  player: 'مشغّل الصوت',
  closePlayer: 'إغلاق المشغّل',
  showMessage: 'عرض في المحادثة',
  unheard: 'لم تُشغَّل بعد',
  notDuringCall: 'لا يمكنك تشغيل هذا أثناء مكالمة.',
  cannotLoad: 'تعذّر تنزيل الصوت. تحقق من اتصالك وحاول مجددًا.',
  previous: 'الصورة السابقة',
  next: 'الصورة التالية',
  zoomIn: 'تكبير',
  zoomOut: 'تصغير',
  share: 'مشاركة',
  load: (size) => `تحميل الصورة (${size})`,
  retry: 'فشل التنزيل. أعد المحاولة',
  unavailable: 'لم يعد هذا الملف متاحًا.',
  unsupported: 'لا يستطيع هذا المتصفح فتح الملف. نزّله بدلًا من ذلك.',
  waitsForConnection: 'بانتظار الاتصال',
  notUploaded: 'لم يُرفع هذا الملف بعد. حاول مجددًا بعد إرساله.',
  notAnImage: 'لا يستطيع هذا المتصفح فتح الصورة. اختر ملف JPEG أو PNG أو WebP.',
  cannotResize: (limit) =>
    `تمنع إعدادات الخصوصية في متصفحك تصغير هذه الصورة. ` +
    `اسمح لهذا الموقع بالوصول إلى canvas، أو اختر ملف JPEG أو PNG أو WebP أصغر من ${limit}.`,
};

const translations: Record<string, typeof en> = { es, ar };

export function mediaTexts(): typeof en {
  return translations[language.value] ?? en;
}
