// The queue of abuse reports. Reported text is shown verbatim, without formatting or links.
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';

import { get, send, type Session } from '../api.js';
import { actorName, dateTime } from '../format.js';
import { route } from '../route.js';
import type { Event, Page, Report } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Badge, Checkbox, Filter, Heading, UserLink, userName } from '../ui/elements.js';
import { Paged, refresh, useResource } from '../ui/resource.js';
import { reviewGrants } from './grants.js';
import { ReportedFile } from './reported_file.js';

const resolutions: Record<string, string> = {
  dismissed: 'Dismissed',
  deleted: 'Message deleted',
  suspended: 'User suspended',
  deleted_and_suspended: 'Message deleted, user suspended',
};

function Decisions({ report, canSuspend }: { report: Report; canSuspend: boolean }): JSX.Element {
  const name = userName(report.user);
  const resolve = async (body: { delete_message?: boolean; suspend_user?: boolean }): Promise<string> => {
    await send('POST', `/v1/admin/reports/${report.id}/resolve`, body);
    const notice = 'The report was resolved.';
    return body.suspend_user ? reviewGrants(report.user, notice) : notice;
  };
  const dismiss: Action = {
    title: 'Dismiss',
    text: `The report about ${name} will be closed without further action. It cannot be reopened.`,
    run: () => resolve({}),
  };
  const deleteMessage: Action = {
    title: 'Delete message',
    text: `The message from ${name} will be deleted for everyone. This cannot be undone.`,
    fields: canSuspend && <Checkbox name="both" label={`Also suspend ${name}`} />,
    isDestructive: true,
    run: ({ both }) => resolve({ delete_message: true, suspend_user: Boolean(both) }),
  };
  const suspend: Action = {
    title: 'Suspend user',
    text: `${name} will be logged out on all devices, and cannot log in until you restore the account.`,
    fields: report.message && <Checkbox name="both" label="Also delete the message for everyone" />,
    isDestructive: true,
    run: ({ both }) => resolve({ suspend_user: true, delete_message: Boolean(both) }),
  };
  return (
    <p class="buttons">
      <ActionButton action={dismiss} />
      {report.message && <ActionButton action={deleteMessage} />}
      {canSuspend && <ActionButton action={suspend} />}
    </p>
  );
}

function ReportedMessage({ report, message }: { report: Report; message: Event }): JSX.Element {
  return (
    <blockquote class="reported">
      <small>Sent on {dateTime(message.time_ms)}</small>
      {message.text && <p dir="auto">{message.text}</p>}
      {message.options.map((option, index) => (
        <p key={index}>
          Option {index + 1}: <bdi>{option}</bdi>
        </p>
      ))}
      {message.location && <p>Location: {message.location}</p>}
      {message.attachments.map((file, index) => (
        <ReportedFile key={index} reportId={report.id} file={file} />
      ))}
      {report.original_text && (
        <>
          <small>Before it was edited</small>
          <p dir="auto">{report.original_text}</p>
        </>
      )}
    </blockquote>
  );
}

function ReportCard({ report, canSuspend }: { report: Report; canSuspend: boolean }): JSX.Element {
  const { user, reporter, reason, message, resolution } = report;
  return (
    <article class="panel report">
      <header>
        <h2>
          {message ? 'Message from' : 'Report about'} <UserLink user={user} />
        </h2>
        <small>
          Reported by <UserLink user={reporter} /> on {dateTime(report.created_ms)} · ID {report.id}
        </small>
      </header>
      {reason && (
        <p>
          <b>Reason:</b> <bdi>{reason}</bdi>
        </p>
      )}
      {message && <ReportedMessage report={report} message={message} />}
      {resolution ? (
        <p>
          <Badge>{resolutions[resolution] ?? resolution}</Badge> by {actorName(report.resolved_by)}
        </p>
      ) : (
        <Decisions report={report} canSuspend={canSuspend} />
      )}
    </article>
  );
}

// The navigation's badge. It is loaded again whenever the section changes.
export function OpenReportCount(): JSX.Element | null {
  const { value } = useResource(route.value.section, () => get<Page<Report>>('/v1/admin/reports', { limit: 9 }));
  const last = useRef(value); // It stays visible while loading, so that the links do not shift.
  const page = (last.current = value ?? last.current);
  if (!page?.items.length) return null;
  return <Badge tone="bad">{`${page.items.length}${page.next_cursor ? '+' : ''} open`}</Badge>;
}

export function Reports({ me }: Session): JSX.Element {
  const isResolved = route.value.params['filter'] === 'resolved';
  return (
    <>
      <Heading
        title="Reports"
        text="You see only the reported message, not the rest of its conversation."
        action={
          <button class="button" onClick={refresh}>
            Refresh
          </button>
        }
      />
      <div class="toolbar">
        <Filter options={{ '': 'Open', resolved: 'Resolved' }} />
      </div>
      <Paged<Report>
        path="/v1/admin/reports"
        query={{ resolved: String(isResolved) }}
        empty={isResolved ? 'No reports were resolved in the last 90 days.' : 'No open reports.'}
      >
        {(reports) =>
          reports.map((report) => <ReportCard key={report.id} report={report} canSuspend={report.user.id !== me.id} />)
        }
      </Paged>
    </>
  );
}
