// The texts about account security and moderation. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  choosePassword: 'Choose a password',
  resetLogsOut: 'This logs the account out on all its devices, which lose their unsent messages.',
  repeatPassword: 'Repeat the password',
  passwordsDiffer: 'The passwords don’t match.',
  setPassword: 'Set password',
  passwordSet: (handle: string): string => `You can now log in as @${handle} with the new password.`,
  continue: 'Continue',
  passwordWasReset: (time: string, by?: string): string =>
    `Your password was reset on ${time} with a link from ${by ? `@${by}` : 'the server’s operator'}. ` +
    'If you didn’t do this, change your password and check your devices.',
  deviceLinkIgnored: 'You are already logged in. To use this device link, log out and then open it again.',
  alreadyLoggedIn: 'You are already logged in. To create another account with this invitation, log out first.',
  managedBySso:
    'You log in with single sign-on, so your identity provider manages your password. To delete your account, ' +
    'ask an administrator.',
  adminConsole: 'Admin console',
  directory: 'Directory',
  bot: 'Bot',
  guest: 'Guest',
  status: { suspended: 'Suspended', deleted: 'Deleted account' },
  recipientIsSuspended: 'This account is suspended. Your messages are stored, but can’t be read until it is restored.',

  totp: 'Two-factor authentication',
  totpPurpose: 'Require a code from an authenticator app when you log in with your password.',
  totpIsRequired: (handle: string): string =>
    `This server requires an authenticator app. Set one up to continue as @${handle}. Your messages are kept.`,
  confirmWithPassword: 'Your password',
  setUp: 'Set up',
  setUpInSettings: 'Set it up in Settings.',
  scanTotp: 'Scan this QR code with your authenticator app, or type the key below it. Then enter the app’s code.',
  totpQrCode: 'QR code for your authenticator app',
  turnOn: 'Turn on',
  turnOff: 'Turn off',
  saveRecoveryCodes:
    'Two-factor authentication is on. Save these recovery codes now, because they won’t be shown again. ' +
    'Each works once if you lose your app.',
  recoveryCodesOf: (handle: string, host: string): string => `Chasqui recovery codes for @${handle} on ${host}`,
  codesAreUnsaved: 'You haven’t saved your recovery codes yet.',
  showCodes: 'Show codes',
  openAuthenticator: 'Open in app',
  copyKey: 'Copy key',
  totpIsOn: (count: string): string => `Two-factor authentication is on. Recovery codes left: ${count}.`,
  totpIsOff: 'Two-factor authentication is off.',

  report: 'Report',
  reportMessage: 'Report message',
  reportPerson: (handle: string): string => `Report @${handle}`,
  messageReportShows:
    'The server’s administrators will see your username and this message with its files, ' +
    'but not the rest of the chat.',
  personReportShows: 'The server’s administrators will see your username and your reason, but no messages.',
  reportReason: 'Reason (optional)',
  reasonTooLong: 'The reason is too long. Shorten it to a few sentences.',
  sendReport: 'Send report',
  reportSent: 'Report sent',
};

const es: typeof en = {
  choosePassword: 'Elige una contraseña',
  resetLogsOut: 'Se cerrará la sesión de la cuenta en todos sus dispositivos, que perderán los mensajes sin enviar.',
  repeatPassword: 'Repite la contraseña',
  passwordsDiffer: 'Las contraseñas no coinciden.',
  setPassword: 'Guardar contraseña',
  passwordSet: (handle) => `Ya puedes iniciar sesión como @${handle} con la nueva contraseña.`,
  continue: 'Continuar',
  passwordWasReset: (time, by) =>
    `Tu contraseña se restableció el ${time} con un enlace ${by ? `de @${by}` : 'del operador del servidor'}. ` +
    'Si no fuiste tú, cambia la contraseña y revisa tus dispositivos.',
  deviceLinkIgnored:
    'Ya has iniciado sesión. Para usar este enlace de dispositivo, cierra la sesión y vuelve a abrirlo.',
  alreadyLoggedIn: 'Ya has iniciado sesión. Para crear otra cuenta con esta invitación, primero cierra la sesión.',
  managedBySso:
    'Usas el inicio de sesión único, así que tu proveedor de identidad gestiona tu contraseña. ' +
    'Para eliminar tu cuenta, pídeselo a un administrador.',
  adminConsole: 'Consola de administración',
  directory: 'Directorio',
  bot: 'Bot',
  guest: 'Visitante',
  status: { suspended: 'Cuenta suspendida', deleted: 'Cuenta eliminada' },
  recipientIsSuspended:
    'Esta cuenta está suspendida. Tus mensajes se guardan, pero no se podrán leer hasta que se reactive.',

  totp: 'Autenticación en dos pasos',
  totpPurpose: 'Exige un código de una aplicación de autenticación al iniciar sesión con tu contraseña.',
  totpIsRequired: (handle) =>
    `Este servidor exige una aplicación de autenticación. Configúrala para continuar como @${handle}. ` +
    'Tus mensajes se conservan.',
  confirmWithPassword: 'Tu contraseña',
  setUp: 'Configurar',
  setUpInSettings: 'Configúrala en Ajustes.',
  scanTotp:
    'Escanea este código QR con tu aplicación de autenticación o escribe la clave. ' +
    'Luego introduce el código de la aplicación.',
  totpQrCode: 'Código QR para tu aplicación de autenticación',
  turnOn: 'Activar',
  turnOff: 'Desactivar',
  saveRecoveryCodes:
    'La autenticación en dos pasos está activada. Guarda ahora estos códigos de recuperación, ' +
    'porque no volverán a mostrarse. Cada uno sirve una vez si pierdes la aplicación.',
  recoveryCodesOf: (handle, host) => `Códigos de recuperación de Chasqui para @${handle} en ${host}`,
  codesAreUnsaved: 'Aún no has guardado tus códigos de recuperación.',
  showCodes: 'Ver códigos',
  openAuthenticator: 'Abrir en la app',
  copyKey: 'Copiar clave',
  totpIsOn: (count) => `La autenticación en dos pasos está activada. Códigos de recuperación restantes: ${count}.`,
  totpIsOff: 'La autenticación en dos pasos está desactivada.',

  report: 'Denunciar',
  reportMessage: 'Denunciar mensaje',
  reportPerson: (handle) => `Denunciar a @${handle}`,
  messageReportShows:
    'Los administradores del servidor verán tu nombre de usuario y este mensaje con sus archivos, ' +
    'pero no el resto del chat.',
  personReportShows: 'Los administradores del servidor verán tu nombre de usuario y el motivo, pero ningún mensaje.',
  reportReason: 'Motivo (opcional)',
  reasonTooLong: 'El motivo es demasiado largo. Resúmelo en unas pocas frases.',
  sendReport: 'Enviar denuncia',
  reportSent: 'Denuncia enviada',
};

const ar: typeof en = {
  choosePassword: 'اختر كلمة مرور',
  resetLogsOut: 'سيتم تسجيل خروج الحساب من جميع أجهزته، وستفقد رسائلها غير المرسلة.',
  repeatPassword: 'أعد إدخال كلمة المرور',
  passwordsDiffer: 'كلمتا المرور غير متطابقتين.',
  setPassword: 'تعيين كلمة المرور',
  passwordSet: (handle) => `يمكنك الآن تسجيل الدخول باسم \u2066@${handle}\u2069 بكلمة المرور الجديدة.`,
  continue: 'متابعة',
  passwordWasReset: (time, by) =>
    `أُعيد تعيين كلمة مرورك في ${time} برابط من ${by ? `\u2066@${by}\u2069` : 'مشغّل الخادم'}. ` +
    'إن لم تفعل ذلك، فغيّر كلمة المرور وراجع أجهزتك.',
  deviceLinkIgnored: 'أنت مسجّل الدخول بالفعل. لاستخدام رابط الجهاز هذا، سجّل الخروج ثم افتحه مرة أخرى.',
  alreadyLoggedIn: 'أنت مسجّل الدخول بالفعل. لإنشاء حساب آخر بهذه الدعوة، سجّل الخروج أولًا.',
  managedBySso: 'تستخدم تسجيل الدخول الموحّد، لذا يدير موفّر الهوية كلمة مرورك. لحذف حسابك، اطلب ذلك من أحد المسؤولين.',
  adminConsole: 'لوحة الإدارة',
  directory: 'الدليل',
  bot: 'بوت',
  guest: 'ضيف',
  status: { suspended: 'حساب موقوف', deleted: 'حساب محذوف' },
  recipientIsSuspended: 'هذا الحساب موقوف. تُحفظ رسائلك، لكن لا يمكن قراءتها حتى تتم استعادته.',

  totp: 'المصادقة الثنائية',
  totpPurpose: 'اطلب رمزًا من تطبيق مصادقة عند تسجيل الدخول بكلمة المرور.',
  totpIsRequired: (handle) =>
    `يتطلب هذا الخادم تطبيق مصادقة. أعدّه للمتابعة باسم \u2066@${handle}\u2069. تبقى رسائلك محفوظة.`,
  confirmWithPassword: 'كلمة مرورك',
  setUp: 'إعداد',
  setUpInSettings: 'أعدّها من الإعدادات.',
  scanTotp: 'امسح رمز QR بتطبيق المصادقة أو اكتب المفتاح أدناه. ثم أدخل الرمز الذي يعرضه التطبيق.',
  totpQrCode: 'رمز QR لتطبيق المصادقة',
  turnOn: 'تفعيل',
  turnOff: 'إيقاف',
  saveRecoveryCodes:
    'المصادقة الثنائية مفعّلة. احفظ رموز الاسترداد هذه الآن، فلن تظهر مجددًا. ' +
    'يعمل كل رمز مرة واحدة إذا فقدت التطبيق.',
  recoveryCodesOf: (handle, host) => `رموز استرداد Chasqui للحساب ${handle} على ${host}`,
  codesAreUnsaved: 'لم تحفظ رموز الاسترداد بعد.',
  showCodes: 'عرض الرموز',
  openAuthenticator: 'فتح في التطبيق',
  copyKey: 'نسخ المفتاح',
  totpIsOn: (count) => `المصادقة الثنائية مفعّلة. رموز الاسترداد المتبقية: ${count}.`,
  totpIsOff: 'تم إيقاف المصادقة الثنائية.',

  report: 'إبلاغ',
  reportMessage: 'الإبلاغ عن الرسالة',
  reportPerson: (handle) => `الإبلاغ عن \u2066@${handle}\u2069`,
  messageReportShows: 'سيرى مسؤولو الخادم اسم المستخدم الخاص بك وهذه الرسالة وملفاتها، دون بقية الدردشة.',
  personReportShows: 'سيرى مسؤولو الخادم اسم المستخدم الخاص بك والسبب، دون أي رسائل.',
  reportReason: 'السبب (اختياري)',
  reasonTooLong: 'السبب طويل جدًا. اختصره في بضع جمل.',
  sendReport: 'إرسال البلاغ',
  reportSent: 'تم إرسال البلاغ',
};

const translations: Record<string, typeof en> = { es, ar };

export function accountTexts(): typeof en {
  return translations[language.value] ?? en;
}
