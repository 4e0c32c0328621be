// Builds the tables of topics, partitions, consumer groups and an entity's events.

import {link, pill, progressPill, replicaRole, table} from './components.js';
import {element} from './dom.js';
import {formatDateTime, formatDuration, formatNumber, formatSize} from './format.js';

/** The tables that the server filters and paginates. Each key names both a view and an endpoint. */
export const PAGED_TABLES = {
  topics: {
    headings: ['Topic', 'Partitions', 'Replicas', 'Size', 'Offsets', 'Retention', 'Own settings'],
    cells: row => [
      [link(row.name, 'topic', {id: row.name}), ' ', row.internal && pill('PLAIN', 'internal')],
      formatNumber(row.partitions),
      row.replicas,
      formatSize(row.bytes),
      link(formatNumber(row.offsets), 'records', {topic: row.name}),
      row.settings ? formatRetention(row.settings) : '–',
      Object.entries(row.settings?.own ?? {}).map(([name, value]) =>
        element('code', `${name} = ${value}`),
      ),
    ],
  },
  partitions: {
    headings: ['Partition', 'Epoch', 'Replicas: log end / high watermark'],
    cells: row => [
      [partitionLink(row, 'partition'), ' ', row.leader < 0 && pill('CRITICAL', 'no leader')],
      row.epoch,
      element(
        'div.replicas',
        row.replicas.map(it => replicaSummary(it, row.leader)),
      ),
    ],
  },
  groups: {
    headings: ['Group', 'Members', 'Lag', 'Progress', 'Coordinator'],
    cells: row => [
      link(row.id, 'group', {id: row.id}),
      row.members,
      formatNumber(row.lag),
      progressPill(row),
      `Node ${row.coordinator}`,
    ],
  },
  group: {
    headings: ['Partition', 'Member', 'Committed', 'High watermark', 'Lag', 'Progress'],
    cells: row => [
      partitionLink(row, 'records', {offset: Math.max(0, row.committed)}),
      row.member ?? '–',
      formatNumber(row.committed),
      formatNumber(row.highWatermark),
      formatNumber(row.lag),
      progressPill(row),
    ],
  },
};

/** Builds a topic's row without its last column, followed by a table of all its settings. */
export function topicTables(topic) {
  const {headings, cells} = PAGED_TABLES.topics;
  return [
    table(headings.slice(0, -1), [cells(topic).slice(0, -1)]),
    topic.settings && settingsTable(topic.settings),
  ];
}

/** Builds a table of an entity's events, followed by its durable state if it has one. */
export function entityTable(events, state) {
  const row = (entry, label) => [
    label,
    element('time', formatDateTime(entry.timeMs)),
    entry.type || '–',
    entry.tags.join(', '),
    element('code', entry.value),
  ];
  const rows = events.map(event => row(event, formatNumber(event.sequenceNr)));
  if (state) rows.push(row(state, `state ${formatNumber(state.sequenceNr)}`));
  return table(['Number', 'Time', 'Type', 'Tags', 'Value'], rows);
}

function settingsTable({own, all}) {
  return table(
    ['Setting', 'Value', 'Source'],
    Object.entries(all).map(([name, value]) => [
      name,
      element('code', value),
      Object.hasOwn(own, name)
        ? pill('INFO', 'set for this topic')
        : element('span.muted', 'default'),
    ]),
  );
}

function partitionLink({topic, partition}, viewName, extraQuery) {
  return link(`${topic}-${partition}`, viewName, {topic, partition, ...extraQuery});
}

function replicaSummary(replica, leader) {
  const [tone, role] = replicaRole(replica, leader);
  return element(
    `div.replica.${tone}`,
    element('div.spread', element('span', `Node ${replica.node}`), element('b', role)),
    element(
      'div.spread',
      element(
        'small',
        `${formatNumber(replica.endOffset)} / ${formatNumber(replica.highWatermark)}`,
      ),
      replica.node !== leader && element('small', `lag ${formatNumber(replica.lag)}`),
    ),
  );
}

function formatRetention({compacted, retentionBytes, retentionMs}) {
  const limits = [];
  if (retentionMs >= 0) limits.push(formatDuration(retentionMs));
  if (retentionBytes >= 0) limits.push(`${formatSize(retentionBytes)} per partition`);
  return [compacted && 'compacted', limits.join(' or ')].filter(Boolean).join(', ') || 'unlimited';
}
