// Loads and shows the cluster's overall status: its health, problems, nodes and recent events.

import {ApiError, request} from './api.js';
import {changeButton, eventItem, link, pill, table} from './components.js';
import {byId, element, render} from './dom.js';
import {formatDuration, formatNumber, formatSize, formatTime} from './format.js';

const MAX_STRIP_CELLS = 36;
const MAX_RATE_SAMPLES = 60;

/** The write rate is averaged over this many refreshes. */
const RATE_WINDOW = 3;

/** The cluster's total number of records at each recent refresh, oldest first. */
let rateSamples = [];

/** Refreshes the status. If that fails, the last status stays visible, and is marked as stale. */
export async function loadStatus() {
  try {
    renderStatus(await request('status'));
    document.body.classList.remove('stale');
  } catch (error) {
    document.body.classList.add('stale');
    render('source', 'Not live');
    if (error instanceof ApiError) {
      renderHeadline('CRITICAL', 'This node gives no status', error.message);
    } else {
      renderHeadline(
        'CRITICAL',
        `The node at ${location.host} does not answer`,
        'This is its last view. Open the dashboard of another node.',
      );
    }
  }
}

function renderStatus(status) {
  const {problems, counts, reportedBy, featureLevel} = status;
  const worstSeverity = problems.some(it => it.severity === 'CRITICAL') ? 'CRITICAL' : 'WARNING';
  const partitionCounts = [
    `${formatNumber(counts.offline)} offline`,
    `${formatNumber(counts.underMinIsr)} under min ISR`,
    `${formatNumber(counts.underReplicated)} under-replicated`,
  ];
  renderHeadline(
    status.healthy ? 'GOOD' : worstSeverity,
    status.summary,
    partitionCounts.join(' · '),
  );
  render(
    'source',
    `Live from node ${reportedBy} · feature level ${featureLevel} · ${formatTime(Date.now())}`,
  );
  render('problems', problems.map(problemItem));
  render('nodes', status.nodes.map(nodeCard));
  render('events', status.events.map(eventItem));
  render(
    'type-names',
    status.machines.map(it => element('option', it.type)),
  );
  render('types', machineTypeTable(status.machines));
  render('failovers', failoverTable(status.failovers));
  render('backup', backupLine(status.backup));
  renderWriteRate(status.records);
}

function renderHeadline(tone, summary, detail) {
  byId('glance').className = `card ${tone}`;
  render('sign', tone === 'GOOD' ? '✓' : '!');
  render('summary', summary);
  render('counts', detail);
  document.title = `${summary} · Tidemark`;
}

/** Adds a sample of the total number of records, and redraws the curve of records per second. */
function renderWriteRate(records) {
  // The total drops when a topic is deleted, or when no replica of a partition responds. Start
  // again then, to avoid a negative rate.
  if (records < rateSamples.at(-1)?.records) rateSamples = [];
  rateSamples = [...rateSamples.slice(-MAX_RATE_SAMPLES), {timeMs: performance.now(), records}];
  const rates = rateSamples.slice(RATE_WINDOW).map((end, index) => {
    const start = rateSamples[index];
    return (1000 * (end.records - start.records)) / (end.timeMs - start.timeMs);
  });
  const maxRate = Math.max(1, ...rates);
  // The curve's view box is 120 by 32 units, and the newest rate is at its right edge.
  const points = rates.map(
    (rate, index) => `${120 - 2 * (rates.length - index)},${30 - (28 * rate) / maxRate}`,
  );
  byId('curve').setAttribute('points', points.join(' '));
  render('rate', formatNumber(Math.round(rates.at(-1) ?? -1)));
}

function problemItem({severity, text, advice}) {
  return element(
    'li',
    pill(severity, severity),
    element('div', element('b', text), element('p.muted', advice)),
  );
}

function machineTypeTable(types) {
  return table(
    [
      'Type',
      'State machines',
      'In memory',
      'Timers',
      'Parked',
      'Partitions led',
      'Leaders',
      'Replicas loaded',
    ],
    types.map(it => [
      link(it.type, 'machine', {type: it.type}),
      formatNumber(it.machines),
      formatNumber(it.inMemory),
      formatNumber(it.timers),
      it.parked > 0 ? pill('WARNING', formatNumber(it.parked)) : '0',
      pill(it.led < it.partitions ? 'CRITICAL' : 'GOOD', `${it.led} of ${it.partitions}`),
      Object.entries(it.leaders)
        .map(([node, partitions]) => `Node ${node} leads ${formatNumber(partitions)}`)
        .join(' · '),
      pill(it.loaded < it.replicas ? 'WARNING' : 'GOOD', `${it.loaded} of ${it.replicas}`),
    ]),
  );
}

function failoverTable(failovers) {
  return table(
    ['Time', 'Fenced', 'Reason', 'Decided by', 'Entities were unavailable for'],
    failovers.map(it => [
      formatTime(it.timeMs),
      `Node ${it.node}`,
      it.silent ? 'Its session timed out' : 'Its process exited',
      it.controller < 0 ? '–' : `Node ${it.controller}`,
      `${formatNumber(it.downtimeMs)} ms`,
    ]),
  );
}

/** Creates the line about the last backup, or returns null if backups are disabled. */
function backupLine(backup) {
  if (!backup) return null;
  const text = backup.lastCompleteMs
    ? `Last backup: ${formatTime(backup.lastCompleteMs)}, ${formatDuration(backup.ageMs)} ago`
    : 'No backup yet';
  return [element('span.muted', text), changeButton('Back up now', 'backup')];
}

function nodeCard(node) {
  return element(
    `div.card.node.${node.state}`,
    element(
      'div.spread',
      element('h2', `Node ${node.id} `, element('small', node.address)),
      node.controller ? pill('INFO', 'controller') : node.voter && pill('PLAIN', 'voter'),
      node.mode !== 'ACTIVE' && pill('PLAIN', node.mode.replace('_', ' ')),
      pill(node.state, node.state),
    ),
    replicaStrip(node),
    element(
      'div.spread',
      element('span', 'Leads ', element('b', formatNumber(node.leaders))),
      element(
        'span',
        element('b', formatNumber(node.inSync)),
        ` of ${formatNumber(node.replicas)} replicas in sync`,
      ),
      drainButton(node),
    ),
    diskLine(node.disk),
    element(
      'div.spread',
      element('small', `Tidemark ${node.version} · supports feature level ${node.maxLevel}`),
    ),
  );
}

/** Creates the button that starts or cancels a node's drain, unless the node has no storage. */
function drainButton({id, mode}) {
  if (mode === 'DRAINING') return changeButton('Activate…', 'activate', {node: id});
  return mode === 'ACTIVE' && changeButton('Drain…', 'drain', {node: id});
}

/**
 * Draws a node's replicas as a row of cells: first the leaders, then the in-sync followers, and then
 * the rest. If there are many replicas, each cell stands for several.
 */
function replicaStrip({leaders, inSync, replicas}) {
  const cellCount = Math.min(replicas, MAX_STRIP_CELLS);
  const cells = Array.from({length: cellCount}, (_, index) => {
    const replicasSoFar = ((index + 1) * replicas) / cellCount;
    if (replicasSoFar > inSync) return element('i.WARNING');
    return element(replicasSoFar > leaders ? 'i' : 'i.LEADER');
  });
  return element('div.strip', cells);
}

function diskLine(disk) {
  if (!disk?.sizeBytes) {
    const text = disk?.failure ? 'The disk has failed' : 'No report of the disk';
    return element('div.spread', element('small', text));
  }
  const usedRatio = (1 - disk.freeBytes / disk.sizeBytes).toFixed(2);
  return element(
    'div.spread',
    element('small', `Disk: ${formatSize(disk.freeBytes)} of ${formatSize(disk.sizeBytes)} free`),
    Object.assign(element('meter'), {
      value: usedRatio,
      low: 0.8,
      high: 0.9,
      optimum: 0,
      title: 'Used disk space',
    }),
  );
}
