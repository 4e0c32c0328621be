// Defines the columns of the tables of topics, partitions and consumer groups. DashboardTables.java
// sorts by the names in `sort`, and its filter knows the names and labels that the cells show.

import {link, pill, replicaRole} from './components.js';
import {element} from './dom.js';
import {formatAtLeast, formatDuration, formatNumber, formatSize, UNKNOWN} from './format.js';

/** The tone of each state of a group, and what the state means if its name does not say it. */
const GROUP_STATES = {
  STALLED: {tone: 'CRITICAL', explain: ms => `no commit for ${formatDuration(ms)}`},
  BEYOND_END: {tone: 'CRITICAL', explain: () => "the committed offset is past the log's end"},
  UNKNOWN: {tone: 'WARNING', explain: () => 'a leader or the coordinator does not answer'},
  BELOW_START: {tone: 'WARNING', explain: () => 'records were deleted before they were committed'},
  STOPPED: {tone: 'WARNING', explain: () => 'records wait, and no consumer runs'},
  BEHIND: {tone: 'INFO'},
  UP_TO_DATE: {tone: 'GOOD'},
};

const column = (title, sort, cell) => ({title, sort, cell});

/** Defines a column of quantities, in which the largest are the interesting ones. */
const quantity = (title, sort, cell) => ({title, sort, cell, firstOrder: 'descending'});

/** The columns of each table. Each key names both a view and an endpoint. */
export const TABLES = {
  topics: [
    column('Topic', 'name', it => [
      link(it.name, 'topic', {id: it.name}),
      ' ',
      it.internal && pill('PLAIN', 'internal'),
    ]),
    quantity('Partitions', 'partitions', it => formatNumber(it.partitions)),
    quantity('Replicas', 'replicas', it => it.replicas),
    quantity('Size', 'bytes', it => formatSize(it.bytes)),
    quantity('Offsets', 'offsets', it =>
      link(formatNumber(it.offsets), 'records', {topic: it.name}),
    ),
    quantity('Retention', 'retention', it => (it.settings ? formatRetention(it.settings) : '–')),
    column('Own settings', null, it =>
      Object.entries(it.settings?.own ?? {}).map(([name, value]) =>
        element('code', `${name} = ${value}`),
      ),
    ),
  ],
  partitions: [
    column('Partition', 'name', it => [
      partitionLink(it, 'partition'),
      ' ',
      it.leader < 0 && pill('CRITICAL', 'no leader'),
    ]),
    quantity('Epoch', 'epoch', it => it.epoch),
    column('Leader and followers: log end / high watermark', 'leader', it =>
      element(
        'div.replicas',
        it.replicas.map(replica => replicaSummary(replica, it.leader)),
      ),
    ),
  ],
  groups: [
    column('Group', 'name', it => link(it.id, 'group', {id: it.id})),
    quantity('Members', 'members', it => (it.coordinator < 0 ? UNKNOWN : it.members)),
    quantity('Lag', 'lag', it => formatAtLeast(it.minLag, it.lag === null)),
    column('Progress', 'state', progress),
    column('Coordinator', 'coordinator', it =>
      it.coordinator < 0 ? UNKNOWN : `Node ${it.coordinator}`,
    ),
  ],
  group: [
    column('Partition', 'name', it =>
      partitionLink(it, 'records', {offset: Math.max(0, it.committed)}),
    ),
    column('Member', 'member', it => element('span.name', it.member ?? '–')),
    quantity('Committed', 'committed', it =>
      it.committed < 0 ? 'never' : formatNumber(it.committed),
    ),
    quantity('High watermark', 'highWatermark', it => formatNumber(it.highWatermark)),
    quantity('Lag', 'lag', it => formatNumber(it.lag)),
    column('Progress', 'state', progress),
  ],
};

/** Says whether a consumer group keeps up, in total or in one partition. */
function progress({state, stalledMs}) {
  const {tone, explain} = GROUP_STATES[state];
  return [pill(tone, state), ' ', explain ? element('small', explain(stalledMs)) : null];
}

function partitionLink({topic, partition}, viewName, extraQuery) {
  return link(`${topic}-${partition}`, viewName, {topic, partition, ...extraQuery});
}

function replicaSummary(replica, leader) {
  const [tone, role] = replicaRole(replica, leader);
  const offsets = `${formatNumber(replica.endOffset)} / ${formatNumber(replica.highWatermark)}`;
  const hasReported = replica.endOffset >= 0;
  return element(
    `div.replica.${tone}`,
    element('div.spread', element('span', `Node ${replica.node}`), element('b', role)),
    element(
      'div.spread',
      element('small', hasReported ? offsets : `offsets ${UNKNOWN}`),
      hasReported &&
        replica.node !== leader &&
        element('small', `lag ${formatNumber(replica.lag)}`),
    ),
  );
}

function formatRetention({compacted, retentionBytes, retentionMs}) {
  const limits = [];
  if (retentionMs >= 0) limits.push(formatDuration(retentionMs));
  if (retentionBytes >= 0) limits.push(`${formatSize(retentionBytes)} per partition`);
  return [compacted && 'compacted', limits.join(' or ')].filter(Boolean).join(', ') || 'unlimited';
}
