// The texts about groups in the chat and the chat list. They load with the chats, unlike texts.ts.
//
// Spanish and Arabic word a change impersonally after its sender's name, because a verb would depend on the sender.
import { language } from '../i18n.js';
import { pluralOf } from '../plural.js';

const [enPlural, esPlural, arPlural] = [pluralOf('en'), pluralOf('es'), pluralOf('ar')];
const isolated = (text: string): string => `\u2068${text}\u2069`;

const en = {
  requestCount: (count: number) => enPlural(count, { one: '# join request', other: '# join requests' }),
  wantsToJoin: (name: string) => `${isolated(name)} wants to join`,
  review: 'Review',
  invitationFrom: (name: string) => `Invitation from ${name}`,
  isDeleted: 'This group has been deleted.',

  line: (who: string, parts: string[]) => `${who} ${parts.join(' and ')}`,
  name: (name: string) => name,
  me: (() => 'you') as (name: string) => string,
  others: (count: number) => enPlural(count, { other: '# others' }),
  created: (title: string) => `created the group “${title}”`,
  added: (whom: string) => `added ${whom}`,
  invited: (whom: string) => `invited ${whom}`,
  withdrew: (whom: string) => `withdrew the invitation for ${whom}`,
  removed: (whom: string) => `removed ${whom}`,
  banned: (whom: string) => `banned ${whom}`,
  unbanned: (whom: string) => `lifted the ban on ${whom}`,
  left: 'left',
  renamed: (title: string) => `renamed the group to “${title}”`,
  described: 'changed the group description',
  undescribed: 'removed the group description',
  newPicture: 'changed the group photo',
  noPicture: 'removed the group photo',
  roles: {
    member: (whom: string) => `removed ${whom} as an admin`,
    admin: (whom: string) => `made ${whom} an admin`,
    owner: (whom: string) => `made ${whom} the owner`,
  },
  allowed: (audience: string, action: string) => `allowed ${audience} to ${action}`,
  audiences: { member: 'all members', admin: 'only admins', owner: 'only the owner' },
  actions: {
    send: 'send messages',
    edit: 'edit the group',
    add: 'add members',
    everyoneRole: 'mention everyone',
  },
  historyOn: 'let new members read earlier messages',
  historyOff: 'hid earlier messages from new members',
  permissions: 'changed the group permissions',
  muted: (whom: string, time: string) => `muted ${whom} until ${time}`,
  unmuted: (whom: string) => `unmuted ${whom}`,
  newLink: 'created an invite link',
  newApprovalLink: 'created an invite link that needs approval',
  revokedLink: 'revoked an invite link',
  joined: 'joined the group',
  approved: (whom: string) => `approved the join request from ${whom}`,
  declined: (whom: string) => `declined the join request from ${whom}`,
  deleted: 'deleted the group',
  unknown: 'changed the group settings',
};

const es: typeof en = {
  requestCount: (count) => esPlural(count, { one: '# solicitud para unirse', other: '# solicitudes para unirse' }),
  wantsToJoin: (name) => `${isolated(name)} quiere unirse`,
  review: 'Revisar',
  invitationFrom: (name) => `Invitación de ${name}`,
  isDeleted: 'Este grupo se ha eliminado.',

  line: (who, parts) => `${who}: ${parts.join('; ')}`,
  name: (name) => name,
  me: (name) => `${name} (tú)`,
  others: (count) => esPlural(count, { other: '# personas más' }),
  created: (title) => `grupo «${title}» creado`,
  added: (whom) => `se añadió a ${whom}`,
  invited: (whom) => `se invitó a ${whom}`,
  withdrew: (whom) => `se retiró la invitación a ${whom}`,
  removed: (whom) => `se eliminó a ${whom}`,
  banned: (whom) => `se vetó a ${whom}`,
  unbanned: (whom) => `se levantó el veto a ${whom}`,
  left: 'salida del grupo',
  renamed: (title) => `nombre del grupo cambiado a «${title}»`,
  described: 'descripción del grupo cambiada',
  undescribed: 'descripción del grupo eliminada',
  newPicture: 'foto del grupo cambiada',
  noPicture: 'foto del grupo eliminada',
  roles: {
    member: (whom) => `${whom} ya no es administrador`,
    admin: (whom) => `${whom} ahora es administrador`,
    owner: (whom) => `el grupo ahora es de ${whom}`,
  },
  allowed: (audience, action) => `ahora ${audience} ${action}`,
  audiences: {
    member: 'todos los miembros pueden',
    admin: 'solo los administradores pueden',
    owner: 'solo el propietario puede',
  },
  actions: {
    send: 'enviar mensajes',
    edit: 'editar el grupo',
    add: 'añadir miembros',
    everyoneRole: 'mencionar a todos',
  },
  historyOn: 'los nuevos miembros podrán leer los mensajes anteriores',
  historyOff: 'los nuevos miembros no podrán leer los mensajes anteriores',
  permissions: 'permisos del grupo cambiados',
  muted: (whom, time) => `se silenció a ${whom} hasta el ${time}`,
  unmuted: (whom) => `se dejó de silenciar a ${whom}`,
  newLink: 'enlace de invitación creado',
  newApprovalLink: 'enlace de invitación con aprobación creado',
  revokedLink: 'enlace de invitación revocado',
  joined: 'ingreso en el grupo',
  approved: (whom) => `se aprobó la solicitud de ${whom}`,
  declined: (whom) => `se rechazó la solicitud de ${whom}`,
  deleted: 'grupo eliminado',
  unknown: 'ajustes del grupo cambiados',
};

const ar: typeof en = {
  requestCount: (count) =>
    arPlural(count, { one: 'طلب انضمام واحد', two: 'طلبا انضمام', few: '# طلبات انضمام', other: '# طلب انضمام' }),
  wantsToJoin: (name) => `طلب انضمام من ${isolated(name)}`,
  review: 'مراجعة',
  invitationFrom: (name) => `دعوة من ${isolated(name)}`,
  isDeleted: 'حُذفت هذه المجموعة.',

  line: (who, parts) => `${who}: ${parts.join('؛ ')}`,
  name: isolated,
  me: (name) => `${isolated(name)} (أنت)`,
  others: (count) =>
    arPlural(count, { two: 'شخصين آخرين', few: '# أشخاص آخرين', many: '# شخصًا آخر', other: '# شخص آخر' }),
  created: (title) => `أُنشئت المجموعة «${isolated(title)}»`,
  added: (whom) => `تمت إضافة ${whom}`,
  invited: (whom) => `تمت دعوة ${whom}`,
  withdrew: (whom) => `تم سحب دعوة ${whom}`,
  removed: (whom) => `تمت إزالة ${whom}`,
  banned: (whom) => `تم حظر ${whom}`,
  unbanned: (whom) => `تم رفع الحظر عن ${whom}`,
  left: 'مغادرة المجموعة',
  renamed: (title) => `صار اسم المجموعة «${isolated(title)}»`,
  described: 'تغيّر وصف المجموعة',
  undescribed: 'أُزيل وصف المجموعة',
  newPicture: 'تغيّرت صورة المجموعة',
  noPicture: 'أُزيلت صورة المجموعة',
  roles: {
    member: (whom) => `تمت إزالة ${whom} من الإشراف`,
    admin: (whom) => `تم تعيين ${whom} للإشراف`,
    owner: (whom) => `انتقلت ملكية المجموعة إلى ${whom}`,
  },
  allowed: (audience, action) => `يمكن الآن ${audience} ${action}`,
  audiences: { member: 'لجميع الأعضاء', admin: 'للمشرفين فقط', owner: 'للمالك فقط' },
  actions: {
    send: 'إرسال الرسائل',
    edit: 'تعديل المجموعة',
    add: 'إضافة أعضاء',
    everyoneRole: 'الإشارة إلى الجميع',
  },
  historyOn: 'يمكن للأعضاء الجدد قراءة الرسائل السابقة',
  historyOff: 'أُخفيت الرسائل السابقة عن الأعضاء الجدد',
  permissions: 'تغيّرت أذونات المجموعة',
  muted: (whom, time) => `تم كتم ${whom} حتى ${isolated(time)}`,
  unmuted: (whom) => `تم إلغاء كتم ${whom}`,
  newLink: 'أُنشئ رابط دعوة',
  newApprovalLink: 'أُنشئ رابط دعوة يتطلب الموافقة',
  revokedLink: 'أُبطل رابط دعوة',
  joined: 'انضمام إلى المجموعة',
  approved: (whom) => `تم قبول طلب انضمام ${whom}`,
  declined: (whom) => `تم رفض طلب انضمام ${whom}`,
  deleted: 'حُذفت المجموعة',
  unknown: 'تغيّرت إعدادات المجموعة',
};

const translations: Record<string, typeof en> = { es, ar };

export function chatTexts(): typeof en {
  return translations[language.value] ?? en;
}
