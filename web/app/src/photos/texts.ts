// The texts of the camera and the photo editor.
import { language } from '../i18n.js';

const en = {
  takePhoto: 'Take photo',
  flip: 'Switch camera',
  starting: 'Starting the camera…',
  retry: 'Try again',
  inCall: 'You can’t take a photo during a call.',
  problems: {
    denied: 'The camera is blocked. Allow it for this site in your browser’s settings.',
    missing: 'No camera was found.',
    unavailable: 'The camera is disconnected, or another app is using it.',
  },
  edit: 'Edit photo',
  crop: 'Crop',
  blur: 'Blur an area',
  rotate: 'Rotate left',
  reset: 'Reset',
  done: 'Done',
  edges: { left: 'Left edge', top: 'Top edge', right: 'Right edge', bottom: 'Bottom edge' },
  cannotEdit: 'This browser can’t edit this photo.',
  canvasBlocked: 'Your browser’s privacy settings prevent saving this photo. Allow canvas access for this site.',
};

const es: typeof en = {
  takePhoto: 'Tomar foto',
  flip: 'Cambiar de cámara',
  starting: 'Iniciando la cámara…',
  retry: 'Reintentar',
  inCall: 'No puedes tomar fotos durante una llamada.',
  problems: {
    denied: 'La cámara está bloqueada. Permite su uso en este sitio desde los ajustes del navegador.',
    missing: 'No se encontró ninguna cámara.',
    unavailable: 'La cámara está desconectada o la está usando otra aplicación.',
  },
  edit: 'Editar foto',
  crop: 'Recortar',
  blur: 'Difuminar una zona',
  rotate: 'Girar a la izquierda',
  reset: 'Restablecer',
  done: 'Listo',
  edges: { left: 'Borde izquierdo', top: 'Borde superior', right: 'Borde derecho', bottom: 'Borde inferior' },
  cannotEdit: 'Este navegador no puede editar esta foto.',
  canvasBlocked:
    'Los ajustes de privacidad del navegador impiden guardar esta foto. Permite el acceso a canvas en este sitio.',
};

const ar: typeof en = {
  takePhoto: 'التقاط صورة',
  flip: 'تبديل الكاميرا',
  starting: 'جارٍ تشغيل الكاميرا…',
  retry: 'إعادة المحاولة',
  inCall: 'لا يمكنك التقاط صورة أثناء مكالمة.',
  problems: {
    denied: 'الكاميرا محظورة. اسمح لهذا الموقع باستخدامها من إعدادات المتصفح.',
    missing: 'لم يُعثر على كاميرا.',
    unavailable: 'الكاميرا غير متصلة أو يستخدمها تطبيق آخر.',
  },
  edit: 'تعديل الصورة',
  crop: 'قص',
  blur: 'تمويه جزء',
  rotate: 'تدوير إلى اليسار',
  reset: 'إعادة الضبط',
  done: 'تم',
  edges: { left: 'الحافة اليسرى', top: 'الحافة العليا', right: 'الحافة اليمنى', bottom: 'الحافة السفلى' },
  cannotEdit: 'لا يستطيع هذا المتصفح تعديل هذه الصورة.',
  canvasBlocked: 'تمنع إعدادات الخصوصية في متصفحك حفظ هذه الصورة. اسمح لهذا الموقع بالوصول إلى canvas.',
};

const translations: Record<string, typeof en> = { es, ar };

export function photoTexts(): typeof en {
  return translations[language.value] ?? en;
}
