// The audit log, newest entry first.
import type { JSX } from 'preact';

import { actorName, exactTime } from '../format.js';
import type { AuditEntry } from '../types.js';
import { Heading, Table } from '../ui/elements.js';
import { Paged, refresh } from '../ui/resource.js';

export function AuditLog(): JSX.Element {
  return (
    <>
      <Heading
        title="Audit log"
        text="Administrative actions, newest first. Entries cannot be changed or deleted."
        action={
          <button class="button" onClick={refresh}>
            Refresh
          </button>
        }
      />
      <Paged<AuditEntry> path="/v1/admin/audit" empty="No entries.">
        {(entries) => (
          <Table
            label="Audit log"
            rows={entries}
            columns={{
              Time: ({ time_ms }) => exactTime(time_ms),
              Actor: ({ actor, network }) => (
                <>
                  {actorName(actor)}
                  <small>{network}</small>
                </>
              ),
              Event: ({ action }) => <code>{action}</code>,
              Target: ({ target }) => target,
              Details: ({ detail }) => detail && <bdi>{detail}</bdi>,
            }}
          />
        )}
      </Paged>
    </>
  );
}
