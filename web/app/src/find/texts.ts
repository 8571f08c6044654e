// The texts for finding people and messages, and for forwarding.
import { language } from '../i18n.js';
import { pluralOf } from '../plural.js';

const [enCount, esCount, arCount] = [pluralOf('en'), pluralOf('es'), pluralOf('ar')];

const en = {
  people: 'People',
  addPeople: 'Add members',
  nameOrUsername: 'Name or @username',
  howToList: 'To add several people, separate them with commas or paste a list.',
  checking: 'Checking…',
  whoIsMeant: 'Who do you mean?',
  areSeveral: 'Each word is a username. Do you mean these people?',
  selectAll: 'Select these people',
  moreMatches: 'More people match. Enter more of the name.',
  unknown: 'Nobody has this name or username.',
  unchecked: 'Could not be checked.',
  tooManyLookups: 'The server limits how many usernames you can look up. Try again later.',
  checkAgain: 'Check again',
  alreadyThere: 'Already in the group.',
  toSettle: (count: number): string =>
    enCount(count, { one: '# entry needs your attention', other: '# entries need your attention' }),
  removeEntries: 'Remove all',
  reviewFirst: 'Check who is selected, then continue.',
  settleFirst: 'First choose a person for each entry, or remove it.',
  tooManyPeople: (count: number): string => `You can add up to ${enCount(count, { other: '#' })} people at once.`,
  selected: (count: number): string => enCount(count, { other: '# selected' }),

  directoryOffline: 'The directory needs a connection.',
  directoryFailed: 'The directory could not be read.',
  morePeople: 'Show more people',
  nextPeople: 'Show the next people',
  moreChats: 'Show more chats',
  moreMessages: 'Show more messages',
  olderMessages: 'Show older messages',
  findMentions: (username: string): string => `Search for mentions of ${username}`,

  bySender: 'Filter by person',
  sentBy: 'Messages from',
  from: 'From:',
  anySender: 'Remove the filter',

  forwardLimit: (count: number): string => `Choose up to ${String(count)} chats.`,
  forwardOnce: 'A message that was forwarded many times can go to only one chat at a time.',
  chosenChats: 'Selected chats',
  forwarding: 'Sending…',
  waiting: 'Waiting for a connection',
  sent: 'Sent',
  partlySent: (sent: number, all: number): string => `Only ${String(sent)} of ${String(all)} sent`,
  forwardedTo: (count: number): string => enCount(count, { one: 'Forwarded to # chat', other: 'Forwarded to # chats' }),
  done: 'Done',
  continuesLater: 'Sending continues if you close this.',
};

const es: typeof en = {
  people: 'Personas',
  addPeople: 'Añadir miembros',
  nameOrUsername: 'Nombre o @usuario',
  howToList: 'Para añadir a varias personas, sepáralas con comas o pega una lista.',
  checking: 'Comprobando…',
  whoIsMeant: '¿A quién te refieres?',
  areSeveral: 'Cada palabra es un nombre de usuario. ¿Te refieres a estas personas?',
  selectAll: 'Seleccionar a estas personas',
  moreMatches: 'Hay más coincidencias. Escribe una parte mayor del nombre.',
  unknown: 'Nadie tiene este nombre o usuario.',
  unchecked: 'No se pudo comprobar.',
  tooManyLookups: 'El servidor limita cuántos usuarios puedes buscar. Inténtalo más tarde.',
  checkAgain: 'Volver a comprobar',
  alreadyThere: 'Ya está en el grupo.',
  toSettle: (count) => esCount(count, { one: '# entrada por revisar', other: '# entradas por revisar' }),
  removeEntries: 'Quitar todas',
  reviewFirst: 'Comprueba a quién has seleccionado y continúa.',
  settleFirst: 'Primero elige una persona para cada entrada o quítala.',
  tooManyPeople: (count) => esCount(count, { other: 'Puedes añadir hasta # personas a la vez.' }),
  selected: (count) => esCount(count, { one: '# seleccionado', other: '# seleccionados' }),

  directoryOffline: 'El directorio necesita conexión.',
  directoryFailed: 'No se pudo consultar el directorio.',
  morePeople: 'Mostrar más personas',
  nextPeople: 'Mostrar las siguientes personas',
  moreChats: 'Mostrar más chats',
  moreMessages: 'Mostrar más mensajes',
  olderMessages: 'Mostrar mensajes anteriores',
  findMentions: (username) => `Buscar menciones de ${username}`,

  bySender: 'Filtrar por persona',
  sentBy: 'Mensajes de',
  from: 'De:',
  anySender: 'Quitar el filtro',

  forwardLimit: (count) => `Elige hasta ${String(count)} chats.`,
  forwardOnce: 'Un mensaje reenviado muchas veces solo puede enviarse a un chat a la vez.',
  chosenChats: 'Chats seleccionados',
  forwarding: 'Enviando…',
  waiting: 'Esperando conexión',
  sent: 'Enviado',
  partlySent: (sent, all) => `Enviados: solo ${String(sent)} de ${String(all)}`,
  forwardedTo: (count) => esCount(count, { one: 'Reenviado a # chat', other: 'Reenviado a # chats' }),
  done: 'Listo',
  continuesLater: 'El envío continúa aunque cierres esta ventana.',
};

const ar: typeof en = {
  people: 'الأشخاص',
  addPeople: 'إضافة أعضاء',
  nameOrUsername: 'الاسم أو اسم المستخدم',
  howToList: 'لإضافة عدة أشخاص، افصل بينهم بفواصل أو الصق قائمة.',
  checking: 'جارٍ التحقق…',
  whoIsMeant: 'من تقصد؟',
  areSeveral: 'كل كلمة هي اسم مستخدم. هل تقصد هؤلاء الأشخاص؟',
  selectAll: 'تحديد هؤلاء الأشخاص',
  moreMatches: 'هناك نتائج أخرى. أدخل جزءًا أطول من الاسم.',
  unknown: 'لا أحد يحمل هذا الاسم أو اسم المستخدم.',
  unchecked: 'تعذّر التحقق.',
  tooManyLookups: 'يحدّ الخادم من عدد أسماء المستخدمين التي يمكنك البحث عنها. حاول لاحقًا.',
  checkAgain: 'إعادة التحقق',
  alreadyThere: 'موجود في المجموعة بالفعل.',
  toSettle: (count) => arCount(count, { other: 'إدخالات تحتاج إلى مراجعة: #' }),
  removeEntries: 'إزالة الكل',
  reviewFirst: 'راجع الأشخاص المحددين، ثم تابع.',
  settleFirst: 'اختر أولًا شخصًا لكل إدخال أو أزله.',
  tooManyPeople: (count) => arCount(count, { other: 'الحد الأقصى لعدد الأشخاص في المرة الواحدة هو #.' }),
  selected: (count) => arCount(count, { other: 'المحددون: #' }),

  directoryOffline: 'يحتاج الدليل إلى اتصال.',
  directoryFailed: 'تعذّرت قراءة الدليل.',
  morePeople: 'عرض المزيد من الأشخاص',
  nextPeople: 'عرض الأشخاص التالين',
  moreChats: 'عرض المزيد من الدردشات',
  moreMessages: 'عرض المزيد من الرسائل',
  olderMessages: 'عرض الرسائل الأقدم',
  findMentions: (username) => `البحث عن الإشارات إلى ${username}`,

  bySender: 'تصفية حسب الشخص',
  sentBy: 'رسائل من',
  from: 'من:',
  anySender: 'إزالة التصفية',

  forwardLimit: (count) => arCount(count, { other: 'اختر حتى # دردشات.' }),
  forwardOnce: 'الرسالة التي أُعيد توجيهها مرات عديدة تُرسل إلى دردشة واحدة فقط في كل مرة.',
  chosenChats: 'الدردشات المحددة',
  forwarding: 'جارٍ الإرسال…',
  waiting: 'في انتظار الاتصال',
  sent: 'تم الإرسال',
  partlySent: (sent, all) => `أُرسل ${arCount(sent, { other: '#' })} فقط من ${arCount(all, { other: '#' })}`,
  forwardedTo: (count) =>
    arCount(count, { two: 'تمت إعادة التوجيه إلى دردشتين', other: 'تمت إعادة التوجيه إلى # دردشات' }),
  done: 'تم',
  continuesLater: 'يستمر الإرسال إذا أغلقت هذه النافذة.',
};

const translations: Record<string, typeof en> = { es, ar };

export function findTexts(): typeof en {
  return translations[language.value] ?? en;
}
