// The texts about device links and the ways into an account. They load with the settings.
import { language } from '../i18n.js';

// The name that clients give to a device link. The page shows its own text instead.
export const defaultLinkName = 'by a link';

const en = {
  codeWorksOnce: (done: string): string => `It works once, within two minutes. Choose “${done}” to revoke it sooner.`,
  codeWasRevoked: 'This QR code was revoked.',
  codeHasExpired: 'This QR code has expired.',
  codeWasUsed: 'A device has logged in with this QR code.',
  showNewCode: 'Show a new code',
  deviceLink: 'Device link',
  hasAllMessages: 'This browser has all your messages, so you can read and search them offline.',
  hasMessagesSince: (time: string): string =>
    `This browser has all messages since ${time}. Reading and searching older ones needs a connection.`,
  lastActive: (day: string): string => `Last active: ${day}`,
  otherNetwork: 'On another network:',
  added: (time: string): string => `Added on ${time}`,
  unusedLink: (time: string): string => `Unused link, expires at ${time}`,

  waysIn: 'Review account access',
  serverIsTooOld: 'The server is too old to list them. Ask an administrator to upgrade it.',
  kinds: {
    password: 'Password',
    identity: 'Single sign-on',
    reset_link: 'Password reset link',
    device: 'Device',
    device_link: 'Unused device link',
    push_subscription: 'Push notifications',
  },
  thisDevice: 'This device',
  issuedByYou: {
    password: 'Added with your password',
    identity: 'Added with single sign-on',
    device: 'Added from one of your devices',
    unknown: 'Added by you',
  },
  issuedBy: (handle: string): string => `Issued by @${handle}`,
  issuedByOperator: 'Issued by the server’s operator',
  issuerUnknown: 'Issuer unknown',
  expires: (time: string): string => `Expires on ${time}`,
  hasEnded: 'No longer works, because its issuer lost the administrator role',
  revoke: 'Revoke',
  revokeNamed: (name: string): string => `Revoke ${name}`,
  revokeMeans: (name: string): string => `“${name}” will stop working immediately. This can’t be undone.`,
  revoked: 'Access revoked',
};

const es: typeof en = {
  codeWorksOnce: (done) => `Sirve una sola vez, durante dos minutos. Elige «${done}» para revocarlo antes.`,
  codeWasRevoked: 'Este código QR se ha revocado.',
  codeHasExpired: 'Este código QR ha caducado.',
  codeWasUsed: 'Un dispositivo ha iniciado sesión con este código QR.',
  showNewCode: 'Mostrar un código nuevo',
  deviceLink: 'Enlace de dispositivo',
  hasAllMessages: 'Este navegador tiene todos tus mensajes, así que puedes leerlos y buscarlos sin conexión.',
  hasMessagesSince: (time) =>
    `Este navegador tiene todos los mensajes desde el ${time}. Para leer y buscar los anteriores hace falta conexión.`,
  lastActive: (day) => `Última actividad: ${day}`,
  otherNetwork: 'En otra red:',
  added: (time) => `Añadido el ${time}`,
  unusedLink: (time) => `Enlace sin usar, caduca: ${time}`,

  waysIn: 'Revisar el acceso a la cuenta',
  serverIsTooOld: 'El servidor es demasiado antiguo para mostrarlas. Pide a un administrador que lo actualice.',
  kinds: {
    password: 'Contraseña',
    identity: 'Inicio de sesión único',
    reset_link: 'Enlace para restablecer la contraseña',
    device: 'Dispositivo',
    device_link: 'Enlace de dispositivo sin usar',
    push_subscription: 'Notificaciones push',
  },
  thisDevice: 'Este dispositivo',
  issuedByYou: {
    password: 'Añadido con tu contraseña',
    identity: 'Añadido con el inicio de sesión único',
    device: 'Añadido desde uno de tus dispositivos',
    unknown: 'Añadido por ti',
  },
  issuedBy: (handle) => `Emitido por @${handle}`,
  issuedByOperator: 'Emitido por el operador del servidor',
  issuerUnknown: 'Emisor desconocido',
  expires: (time) => `Caduca el ${time}`,
  hasEnded: 'Ya no funciona porque quien lo emitió dejó de ser administrador',
  revoke: 'Revocar',
  revokeNamed: (name) => `Revocar ${name}`,
  revokeMeans: (name) => `«${name}» dejará de funcionar de inmediato. No se puede deshacer.`,
  revoked: 'Acceso revocado',
};

const ar: typeof en = {
  codeWorksOnce: (done) => `يعمل مرة واحدة فقط خلال دقيقتين. اختر «${done}» لإبطاله قبل ذلك.`,
  codeWasRevoked: 'تم إبطال رمز QR هذا.',
  codeHasExpired: 'انتهت صلاحية رمز QR هذا.',
  codeWasUsed: 'سجّل جهاز الدخول برمز QR هذا.',
  showNewCode: 'عرض رمز جديد',
  deviceLink: 'رابط جهاز',
  hasAllMessages: 'كل رسائلك موجودة في هذا المتصفح، فيمكنك قراءتها والبحث فيها دون اتصال.',
  hasMessagesSince: (time) =>
    `في هذا المتصفح كل الرسائل منذ ${time}. تحتاج قراءة الرسائل الأقدم والبحث فيها إلى اتصال.`,
  lastActive: (day) => `آخر نشاط: ${day}`,
  otherNetwork: 'على شبكة أخرى:',
  added: (time) => `أُضيف في ${time}`,
  unusedLink: (time) => `رابط غير مستخدم، تنتهي صلاحيته في ${time}`,

  waysIn: 'مراجعة الوصول إلى الحساب',
  serverIsTooOld: 'إصدار الخادم أقدم من أن يعرضها. اطلب من أحد المسؤولين تحديثه.',
  kinds: {
    password: 'كلمة المرور',
    identity: 'تسجيل الدخول الموحّد',
    reset_link: 'رابط إعادة تعيين كلمة المرور',
    device: 'جهاز',
    device_link: 'رابط جهاز غير مستخدم',
    push_subscription: 'الإشعارات الفورية',
  },
  thisDevice: 'هذا الجهاز',
  issuedByYou: {
    password: 'أُضيف بكلمة مرورك',
    identity: 'أُضيف بتسجيل الدخول الموحّد',
    device: 'أُضيف من أحد أجهزتك',
    unknown: 'أضفته أنت',
  },
  issuedBy: (handle) => `أصدره \u2066@${handle}\u2069`,
  issuedByOperator: 'أصدره مشغّل الخادم',
  issuerUnknown: 'جهة الإصدار غير معروفة',
  expires: (time) => `تنتهي صلاحيته في ${time}`,
  hasEnded: 'لم يعد يعمل لأن من أصدره لم يعد مسؤولًا',
  revoke: 'إبطال',
  revokeNamed: (name) => `إبطال ${name}`,
  revokeMeans: (name) => `سيتوقف «\u2068${name}\u2069» عن العمل فورًا. لا يمكن التراجع عن ذلك.`,
  revoked: 'تم إبطال الوصول',
};

const translations: Record<string, typeof en> = { es, ar };

export function accessTexts(): typeof en {
  return translations[language.value] ?? en;
}
