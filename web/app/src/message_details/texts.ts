// The texts of a message's details: its times, and who reacted or voted. They stay out of the first page load.
import { language } from '../i18n.js';

const en = {
  reactions: 'Reactions',
  reactWith: (emoji: string): string => `React with ${emoji}`,
  removeReaction: 'Remove',
  viewVotes: 'View votes',
  pollResults: 'Poll results',
  showMore: 'Show more',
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
