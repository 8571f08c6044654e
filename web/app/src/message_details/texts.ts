// The texts of a message's details: its times, and who reacted or voted. They stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  reactions: 'Reactions',
  reactWith: (emoji: string): string => `React with ${emoji}`,
  removeReaction: 'Remove',
  viewVotes: 'View votes',
  pollResults: 'Poll results',
  showMore: 'Show more',
  withdraw: 'Don’t send',
  confirmWithdrawal: 'Discard this message? If it has already left this device, it is deleted for everyone.',
  deleting: 'being deleted',
  withdrawn: 'Message discarded. Nobody has received it.',
  deleted: 'The message had already been sent, and is now deleted for everyone.',
  copySelection: 'Copy selection',
  from: 'From',
  sent: 'Sent',
  edited: 'Edited',
  disappears: 'Disappears',
  files: 'Files',
  status: 'Status',
  recipients: 'Recipients',
  receiptsOffline: 'Receipts appear when you are online.',
};

const es: typeof en = {
  reactions: 'Reacciones',
  reactWith: (emoji) => `Reaccionar con ${emoji}`,
  removeReaction: 'Quitar',
  viewVotes: 'Ver votos',
  pollResults: 'Resultados de la encuesta',
  showMore: 'Mostrar más',
  withdraw: 'No enviar',
  confirmWithdrawal: '¿Descartar este mensaje? Si ya salió de este dispositivo, se eliminará para todos.',
  deleting: 'eliminándose',
  withdrawn: 'Mensaje descartado. Nadie lo ha recibido.',
  deleted: 'El mensaje ya se había enviado y ahora está eliminado para todos.',
  copySelection: 'Copiar selección',
  from: 'De',
  sent: 'Enviado',
  edited: 'Editado',
  disappears: 'Desaparece',
  files: 'Archivos',
  status: 'Estado',
  recipients: 'Destinatarios',
  receiptsOffline: 'Las confirmaciones aparecerán cuando tengas conexión.',
};

const ar: typeof en = {
  reactions: 'التفاعلات',
  reactWith: (emoji) => `التفاعل بـ ${emoji}`,
  removeReaction: 'إزالة',
  viewVotes: 'عرض الأصوات',
  pollResults: 'نتائج الاستطلاع',
  showMore: 'عرض المزيد',
  withdraw: 'عدم الإرسال',
  confirmWithdrawal: 'هل تريد تجاهل هذه الرسالة؟ إذا كانت قد غادرت هذا الجهاز فستُحذف لدى الجميع.',
  deleting: 'قيد الحذف',
  withdrawn: 'تم تجاهل الرسالة، ولم يستلمها أحد.',
  deleted: 'كانت الرسالة قد أُرسلت، وحُذفت الآن لدى الجميع.',
  copySelection: 'نسخ النص المحدد',
  from: 'من',
  sent: 'أُرسلت',
  edited: 'عُدّلت',
  disappears: 'تختفي',
  files: 'الملفات',
  status: 'الحالة',
  recipients: 'المستلمون',
  receiptsOffline: 'تظهر إشعارات التسليم والقراءة عند الاتصال.',
};

const translations: Record<string, typeof en> = { es, ar };

export function detailTexts(): typeof en {
  return translations[language.value] ?? en;
}
