// The texts about a restored server. They are separate from lang/ to stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  title: 'The server was restored from a backup.',
  explanation: 'Some recent messages or changes were lost. Your drafts and unsent messages were kept.',
  affectedChats: 'Affected chats:',
  separator: ', ',
  more: (count: string): string => `and ${count} more`,
  editedMessageLost: 'The message that you edited was lost when the server was restored.',
};

const es: typeof en = {
  title: 'El servidor se restauró desde una copia de seguridad.',
  explanation: 'Se perdieron algunos mensajes o cambios recientes. Tus borradores y mensajes sin enviar se conservan.',
  affectedChats: 'Chats afectados:',
  separator: ', ',
  more: (count) => `y ${count} más`,
  editedMessageLost: 'El mensaje que editaste se perdió al restaurar el servidor.',
};

const ar: typeof en = {
  title: 'تمت استعادة الخادم من نسخة احتياطية.',
  explanation: 'فُقدت بعض الرسائل أو التغييرات الأخيرة. مسوداتك ورسائلك غير المرسلة محفوظة.',
  affectedChats: 'المحادثات المتأثرة:',
  separator: '، ',
  more: (count) => `و${count} غيرها`,
  editedMessageLost: 'فُقدت الرسالة التي عدّلتها عند استعادة الخادم.',
};

const translations: Record<string, typeof en> = { es, ar };

export function restoreTexts(): typeof en {
  return translations[language.value] ?? en;
}
