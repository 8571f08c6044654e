// The texts of the chat list and its menus. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  newChat: 'New chat',
  recipient: 'Name, username or link',
  howToFind: 'To reach someone new, enter their full username or paste their link.',
  filters: { all: 'All', unread: 'Unread', groups: 'Groups' },
  archived: 'Archived',
  noChats: 'No chats yet',
  allArchived: 'All your chats are archived',
  copyContactLink: 'Copy a link for your friends',
  noUnread: 'No unread chats',
  showAll: 'Clear the filter',
  noGroups: 'No groups here',
  startGroup: 'Start a group',
  startChat: 'Start a chat',

  chatMenu: 'Chat options',
  markRead: 'Mark as read',
  markUnread: 'Mark as unread',
  pin: 'Pin chat',
  unpin: 'Unpin chat',
  archive: 'Archive chat',
  unarchive: 'Unarchive chat',
  clear: 'Clear chat',
  clearing: 'Deleting messages…',
  clearMeans: (name: string): string =>
    `All messages in “${name}”, including starred ones, will be deleted from all your devices. Others keep them.`,
  delete: 'Delete chat',
  deleteMeans: (name: string): string =>
    `The chat “${name}”, its messages and your draft will be deleted for you. Others keep their messages.`,
  staysInGroup: 'You stay in the group, and it returns with its next message.',

  mute: 'Mute notifications',
  unmute: 'Unmute notifications',
  confirmMute: 'Mute',
  muteIsPrivate: 'Nobody else can see that you muted this chat.',
  duration: 'Duration',
  eightHours: '8 hours',
  oneWeek: '1 week',
  always: 'Always',
  exceptMentions: 'Notify me when I’m mentioned',
  muted: 'Muted',
  mutedUntil: (time: string): string => `Muted until ${time}`,

  starred: 'Starred messages',
  unstar: 'Unstar',
  noStarred: 'No starred messages',
  howToStar: 'Star a message in its menu to find it here. Only you see your stars.',
};

const es: typeof en = {
  newChat: 'Nuevo chat',
  recipient: 'Nombre, usuario o enlace',
  howToFind: 'Para escribir a alguien nuevo, introduce su nombre de usuario completo o pega su enlace.',
  filters: { all: 'Todos', unread: 'No leídos', groups: 'Grupos' },
  archived: 'Archivados',
  noChats: 'Aún no hay chats',
  allArchived: 'Todos tus chats están archivados',
  copyContactLink: 'Copiar un enlace para tus amigos',
  noUnread: 'No hay chats sin leer',
  showAll: 'Quitar el filtro',
  noGroups: 'No hay grupos aquí',
  startGroup: 'Crear un grupo',
  startChat: 'Iniciar un chat',

  chatMenu: 'Opciones del chat',
  markRead: 'Marcar como leído',
  markUnread: 'Marcar como no leído',
  pin: 'Fijar chat',
  unpin: 'Desfijar chat',
  archive: 'Archivar chat',
  unarchive: 'Desarchivar chat',
  clear: 'Vaciar chat',
  clearing: 'Eliminando mensajes…',
  clearMeans: (name) =>
    `Los mensajes de «${name}», incluso los destacados, se eliminarán de tus dispositivos, pero no para los demás.`,
  delete: 'Eliminar chat',
  deleteMeans: (name) =>
    `El chat «${name}», sus mensajes y tu borrador se eliminarán para ti. Los demás conservan sus mensajes.`,
  staysInGroup: 'Seguirás en el grupo, que reaparecerá con el próximo mensaje.',

  mute: 'Silenciar notificaciones',
  unmute: 'Reactivar notificaciones',
  confirmMute: 'Silenciar',
  muteIsPrivate: 'Nadie más verá que silenciaste este chat.',
  duration: 'Duración',
  eightHours: '8 horas',
  oneWeek: '1 semana',
  always: 'Siempre',
  exceptMentions: 'Avisarme cuando me mencionen',
  muted: 'Silenciado',
  mutedUntil: (time) => `Silenciado hasta el ${time}`,

  starred: 'Mensajes destacados',
  unstar: 'No destacar',
  noStarred: 'No hay mensajes destacados',
  howToStar: 'Destaca un mensaje desde su menú para encontrarlo aquí. Solo tú ves tus destacados.',
};

const ar: typeof en = {
  newChat: 'دردشة جديدة',
  recipient: 'الاسم أو اسم المستخدم أو رابط',
  howToFind: 'لمراسلة شخص جديد، أدخل اسم المستخدم كاملًا أو الصق رابطه.',
  filters: { all: 'الكل', unread: 'غير المقروءة', groups: 'المجموعات' },
  archived: 'المؤرشفة',
  noChats: 'لا توجد دردشات بعد',
  allArchived: 'كل دردشاتك مؤرشفة',
  copyContactLink: 'نسخ رابط لأصدقائك',
  noUnread: 'لا توجد دردشات غير مقروءة',
  showAll: 'إزالة التصفية',
  noGroups: 'لا توجد مجموعات هنا',
  startGroup: 'إنشاء مجموعة',
  startChat: 'بدء دردشة',

  chatMenu: 'خيارات الدردشة',
  markRead: 'تمييز كمقروءة',
  markUnread: 'تمييز كغير مقروءة',
  pin: 'تثبيت الدردشة',
  unpin: 'إلغاء تثبيت الدردشة',
  archive: 'أرشفة الدردشة',
  unarchive: 'إلغاء أرشفة الدردشة',
  clear: 'مسح محتوى الدردشة',
  clearing: 'جارٍ حذف الرسائل…',
  clearMeans: (name) => `ستُحذف كل رسائل «${name}»، ومنها المميّزة بنجمة، من جميع أجهزتك. ستبقى لدى الآخرين.`,
  delete: 'حذف الدردشة',
  deleteMeans: (name) => `ستُحذف لديك دردشة «${name}» ورسائلها ومسودتك. ستبقى الرسائل لدى الآخرين.`,
  staysInGroup: 'ستبقى في المجموعة، وستظهر مجددًا مع الرسالة التالية.',

  mute: 'كتم الإشعارات',
  unmute: 'إلغاء كتم الإشعارات',
  confirmMute: 'كتم',
  muteIsPrivate: 'لن يعرف أحد أنك كتمت هذه الدردشة.',
  duration: 'المدة',
  eightHours: '8 ساعات',
  oneWeek: 'أسبوع واحد',
  always: 'دائمًا',
  exceptMentions: 'إشعاري عند الإشارة إليّ',
  muted: 'مكتومة',
  mutedUntil: (time) => `مكتومة حتى ${time}`,

  starred: 'الرسائل المميّزة بنجمة',
  unstar: 'إزالة النجمة',
  noStarred: 'لا توجد رسائل مميّزة بنجمة',
  howToStar: 'ميّز رسالة بنجمة من قائمتها لتجدها هنا. لا يرى نجومك غيرك.',
};

const translations: Record<string, typeof en> = { es, ar };

export function organizeTexts(): typeof en {
  return translations[language.value] ?? en;
}
