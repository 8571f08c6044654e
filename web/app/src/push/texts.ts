// The texts of the notification settings and of the offer to turn notifications on.
import { language } from '../i18n.js';

const en = {
  notifications: 'Notifications',
  previews: 'Show sender and text',
  sound: 'Sound while Chasqui is open',
  offer: 'Don’t miss new messages.',
  turnOn: 'Turn on notifications',
  notNow: 'Not now',
  install:
    'To get notifications on an iPhone or iPad (iOS 16.4 or later), tap Share, then Add to Home Screen. ' +
    'Open Chasqui from there and log in.',
  unsupported: 'This browser window can’t show notifications.',
  denied: 'Notifications are blocked. Allow them for Chasqui in your browser’s site settings or your phone’s settings.',
  states: {
    off: '',
    pending: 'Setting up…',
    offline: 'You’re offline. Changes reach the server when you reconnect.',
    active: 'You’ll be notified even when Chasqui is closed.',
    serverOff: 'This server doesn’t send push notifications, so you’ll be notified only while Chasqui is open.',
    serverFailed: 'The server couldn’t set up push, so you may be notified only while Chasqui is open.',
    browserFailed:
      'This browser couldn’t set up push, so you won’t be notified while Chasqui is closed. ' +
      'Push needs HTTPS with a trusted certificate, a non-private window and the browser’s push service turned on.',
  },
  retry: 'Try again',
  sendTest: 'Send a test notification',
  outcomes: {
    accepted: 'The push service accepted the test. If nothing appears, check Do Not Disturb and your system settings.',
    retry: 'The push service is unreachable or busy. Try again later.',
    gone: 'This device’s subscription had expired and is being renewed. Send another test.',
    rejected: 'The push service rejected the test. Tell your server’s administrator.',
  },
  lastFailure: (time: string): string => `The last notification couldn’t be sent (${time}).`,
};

const es: typeof en = {
  notifications: 'Notificaciones',
  previews: 'Mostrar remitente y texto',
  sound: 'Sonido con Chasqui abierto',
  offer: 'No te pierdas los mensajes nuevos.',
  turnOn: 'Activar notificaciones',
  notNow: 'Ahora no',
  install:
    'Para recibir notificaciones en un iPhone o iPad (iOS 16.4 o posterior), toca Compartir y luego ' +
    'Añadir a pantalla de inicio. Abre Chasqui desde allí e inicia sesión.',
  unsupported: 'Esta ventana del navegador no puede mostrar notificaciones.',
  denied: 'Las notificaciones están bloqueadas. Permítelas para Chasqui en los ajustes del navegador o del teléfono.',
  states: {
    off: '',
    pending: 'Configurando…',
    offline: 'No tienes conexión. Los cambios llegarán al servidor cuando te conectes.',
    active: 'Recibirás avisos aunque Chasqui esté cerrado.',
    serverOff: 'Este servidor no envía notificaciones push, así que solo recibirás avisos con Chasqui abierto.',
    serverFailed: 'El servidor no pudo configurar el push, así que quizá solo recibas avisos con Chasqui abierto.',
    browserFailed:
      'Este navegador no pudo configurar el push, así que no recibirás avisos con Chasqui cerrado. Hace falta ' +
      'HTTPS con un certificado de confianza, una ventana no privada y el servicio push del navegador activado.',
  },
  retry: 'Reintentar',
  sendTest: 'Enviar una notificación de prueba',
  outcomes: {
    accepted: 'El servicio push aceptó la prueba. Si no aparece nada, revisa No molestar y los ajustes del sistema.',
    retry: 'El servicio push no responde o está ocupado. Inténtalo más tarde.',
    gone: 'La suscripción de este dispositivo había caducado y se está renovando. Envía otra prueba.',
    rejected: 'El servicio push rechazó la prueba. Avisa al administrador del servidor.',
  },
  lastFailure: (time) => `No se pudo enviar la última notificación (${time}).`,
};

const ar: typeof en = {
  notifications: 'الإشعارات',
  previews: 'إظهار المرسل والنص',
  sound: 'صوت أثناء فتح Chasqui',
  offer: 'لا تفوّت الرسائل الجديدة.',
  turnOn: 'تفعيل الإشعارات',
  notNow: 'ليس الآن',
  install:
    'لتلقي الإشعارات على iPhone أو iPad (بنظام iOS 16.4 أو أحدث)، اضغط «مشاركة» ثم «إضافة إلى الشاشة الرئيسية». ' +
    'افتح Chasqui من هناك وسجّل الدخول.',
  unsupported: 'لا يمكن لنافذة المتصفح هذه عرض الإشعارات.',
  denied: 'الإشعارات محظورة. اسمح بها لتطبيق Chasqui من إعدادات الموقع في المتصفح أو من إعدادات الهاتف.',
  states: {
    off: '',
    pending: 'جارٍ الإعداد…',
    offline: 'أنت غير متصل. ستصل التغييرات إلى الخادم عند عودة الاتصال.',
    active: 'ستصلك الإشعارات حتى عندما يكون Chasqui مغلقًا.',
    serverOff: 'لا يرسل هذا الخادم إشعارات فورية، لذا لن تصلك الإشعارات إلا أثناء فتح Chasqui.',
    serverFailed: 'تعذّر على الخادم إعداد الإشعارات الفورية، لذا قد لا تصلك إلا أثناء فتح Chasqui.',
    browserFailed:
      'تعذّر على هذا المتصفح إعداد الإشعارات الفورية، لذا لن تصلك عندما يكون Chasqui مغلقًا. ' +
      'يلزم اتصال HTTPS بشهادة موثوقة، ونافذة غير خاصة، وتفعيل خدمة الإشعارات في المتصفح.',
  },
  retry: 'إعادة المحاولة',
  sendTest: 'إرسال إشعار تجريبي',
  outcomes: {
    accepted: 'قبلت خدمة الإشعارات الإشعار التجريبي. إذا لم يظهر شيء، فتحقق من وضع «عدم الإزعاج» وإعدادات النظام.',
    retry: 'خدمة الإشعارات غير متاحة أو مشغولة. حاول لاحقًا.',
    gone: 'انتهت صلاحية اشتراك هذا الجهاز ويجري تجديده. أرسل إشعارًا تجريبيًا آخر.',
    rejected: 'رفضت خدمة الإشعارات الإشعار التجريبي. أبلغ مسؤول الخادم.',
  },
  lastFailure: (time) => `تعذّر إرسال آخر إشعار (${time}).`,
};

const translations: Record<string, typeof en> = { es, ar };

export function pushTexts(): typeof en {
  return translations[language.value] ?? en;
}
