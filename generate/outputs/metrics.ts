import { UNREADY_CODES } from '../../node/agreement/readiness.ts';
import { METRICS, type MetricDefinition } from '../../node/monitoring/metric-definitions.ts';
import type { GeneratedFiles } from '../main.ts';
import { code, page, table } from '../markdown.ts';

const INTRODUCTION = `A node serves these at \`GET /metrics\` on \`metrics.listen\`, beside the metrics of Node itself
(\`process_…\`, \`nodejs_…\`). [docker/alerts.yml](../../docker/alerts.yml) has most of the alarms as Prometheus rules,
and [recovery.md](../recovery.md) the longer procedures. No metric shows that a node is down: watch \`up\` for that.`;

function labelsOf({ labels = [], values }: MetricDefinition): string {
  const names = labels.map(code).join(', ');
  return values === undefined ? names : `${names}: ${values.map(code).join(', ')}`;
}

export function files(): GeneratedFiles {
  const metrics = Object.entries(METRICS).map(([name, metric]) => [
    code(name),
    metric.type,
    labelsOf(metric),
    metric.help,
    metric.alarm ?? '',
  ]);
  const reasons = Object.entries(UNREADY_CODES).map(([name, meaning]) => [code(name), meaning]);
  return {
    'docs/reference/metrics.md': page('Metrics', 'node/monitoring/metric-definitions.ts and readiness.ts', [
      INTRODUCTION,
      table(['metric', 'type', 'labels', 'what it is', 'when to act, and how'], metrics),
      '## Why a node is not ready',
      'The codes of `/health/ready` and of `quorate_node_unready`. They do not change between releases.',
      table(['code', 'the node'], reasons),
    ]),
  };
}
