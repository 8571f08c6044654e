// The health section. It polls only while it is visible, with one request in flight.
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { fetchOnce } from '../api.js';
import { age, errorText, exactTime, number } from '../format.js';
import { Facts, Heading, Panel } from '../ui/elements.js';
import { activitySample, type ActivitySample } from './activity.js';
import { ActivityGraphs } from './activity_graphs.js';
import { Copies } from './copies.js';
import { Graph } from './graph.js';
import { metrics, seriesOf, withSample, type Sample } from './series.js';
import { isUp, lastBackup, problemsOf, servingNode, type Backup, type Health } from './status.js';
import { Cells, Nodes, Shards } from './topology.js';

const pollIntervalMs = 2_000;
const responseMsMax = 10_000;
const gapMsMax = 30_000; // Behind a load balancer, a node responds to only some of the polls.

// The samples survive a visit to another section.
const samples = signal<Sample[]>([]);
const activity = signal<ActivitySample[]>([]);

interface Polled {
  health?: Health & { timeMs: number }; // The last successful response.
  error?: string;
}

function useHealth(isPaused: boolean): Polled {
  const [polled, setPolled] = useState<Polled>({});
  useEffect(() => {
    if (isPaused) return undefined;
    let isCurrent = true;
    let isBusy = false;
    const poll = async (): Promise<void> => {
      if (isBusy || document.hidden) return;
      isBusy = true;
      try {
        const response = await fetchOnce('/v1/admin/health', AbortSignal.timeout(responseMsMax));
        const { cluster, stats } = (await response.json()) as Health;
        if (!isCurrent) return;
        const timeMs = Date.now();
        samples.value = withSample(samples.value, { timeMs, node: servingNode(cluster), stats });
        activity.value = withSample(activity.value, activitySample(timeMs, cluster.processes));
        setPolled({ health: { cluster, stats, timeMs } });
      } catch (error) {
        if (!isCurrent) return;
        activity.value = withSample(activity.value, activitySample(Date.now(), []));
        setPolled(({ health }) => ({ health, error: errorText(error) }));
      }
      isBusy = false;
    };
    void poll();
    const timer = setInterval(() => void poll(), pollIntervalMs);
    return () => {
      isCurrent = false;
      clearInterval(timer);
    };
  }, [isPaused]);
  return polled;
}

function Verdict({ health, error }: Polled): JSX.Element {
  if (error) {
    return (
      <div class="verdict is-bad" role="status">
        <b>The current status is unknown</b>
        <p>{error}</p>
        <p>If this persists, run “chasqui cluster status” on a node.</p>
      </div>
    );
  }
  if (!health)
    return (
      <div class="empty" role="status">
        Loading…
      </div>
    );
  const problems = problemsOf(health);
  const tone = problems[0]?.tone ?? 'good';
  return (
    <div class={`verdict is-${tone}`} role="status">
      <b>{{ good: 'No problems found', warning: 'Needs attention', bad: 'Service is impaired' }[tone]}</b>
      {problems.map(({ text }) => (
        <p key={text}>{text}</p>
      ))}
    </div>
  );
}

function RecoveryPoint({ recovery_point, recovery_point_age_ms = 0 }: Backup): JSX.Element {
  if (recovery_point === null) return <>None is known</>;
  return (
    <>
      {age(recovery_point_age_ms)} ago
      <small>{exactTime(Date.parse(recovery_point))}</small>
    </>
  );
}

function Summary({ cluster, stats }: Health): JSX.Element {
  return (
    <div class="tiles">
      <Facts
        values={{
          'Nodes up': `${cluster.processes.filter(isUp).length} of ${cluster.processes.length}`,
          'Shards with a leader': `${number(cluster.shards - cluster.without_leader)} of ${number(cluster.shards)}`,
          'Recovery point': cluster.backup && <RecoveryPoint {...cluster.backup} />,
          'Last backup': (
            <>
              {lastBackup(stats)}
              {stats.backup_interval_ms === undefined && <small>Set backup.destination.</small>}
            </>
          ),
          Uptime: (
            <>
              {age(stats.uptime_ms)}
              <small>Node {servingNode(cluster)}</small>
            </>
          ),
        }}
      />
    </div>
  );
}

export function HealthPage(): JSX.Element {
  const [isPaused, setPaused] = useState(false);
  const { health, error } = useHealth(isPaused);
  return (
    <>
      <Heading
        title="Health"
        text={health && `As seen by node ${servingNode(health.cluster)} on ${exactTime(health.timeMs)}.`}
        action={
          <button class="button" onClick={() => setPaused(!isPaused)}>
            {isPaused ? 'Resume updates' : 'Pause updates'}
          </button>
        }
      />
      <Verdict health={health} error={error} />
      {health && (
        <>
          <Summary {...health} />
          <Copies copies={health.cluster.copies ?? []} />
          <ActivityGraphs cluster={health.cluster} samples={activity.value} />
          <Nodes cluster={health.cluster} />
          {health.cluster.cells && <Cells cells={health.cluster.cells} />}
          <Shards cluster={health.cluster} />
          <Panel title="Clients and resources" text="There is one line for each node that has responded to this page.">
            <div class="graphs">
              {metrics.map((metric) => (
                <Graph key={metric.title} {...metric} series={seriesOf(samples.value, metric)} gapMsMax={gapMsMax} />
              ))}
            </div>
          </Panel>
        </>
      )}
    </>
  );
}
