// Loads and shows the cluster's overall status: its health, problems, nodes and recent events.

import {NoAnswerError, request} from './api.js';
import {changeButton, eventItem, link, pill, table} from './components.js';
import {byId, element, render} from './dom.js';
import {formatAtLeast, formatDuration, formatNumber, formatTime, isKnown} from './format.js';
import {nodeCard} from './node-card.js';
import {otherDashboards, rememberDashboards} from './other-dashboards.js';

const MAX_RATE_SAMPLES = 60;

/** The write rate is averaged over this many refreshes. */
const RATE_WINDOW = 3;

/** The cluster's total number of records at each recent refresh, oldest first. */
let rateSamples = [];

/** When the status that is shown was loaded, or null if there is none yet. */
let loadedAtMs = null;

/**
 * Refreshes the status, and returns whether that has succeeded. If not, the last status stays
 * visible, and is marked as not live.
 */
export async function loadStatus() {
  try {
    const status = await request('status');
    loadedAtMs = Date.now();
    rememberDashboards(status);
    renderStatus(status);
    document.body.classList.remove('not-live');
    return true;
  } catch (error) {
    document.body.classList.add('not-live');
    render('source', 'Not live');
    renderWriteRate(null);
    const isSilent = error instanceof NoAnswerError;
    renderHeadline(
      'CRITICAL',
      isSilent ? `The node at ${location.host} does not answer` : 'This node gives no status',
      [
        !isSilent && element('span.line', error.message),
        loadedAtMs && [`This is its last view, of ${formatTime(loadedAtMs)}. `, otherDashboards()],
      ].flat(),
    );
    return false;
  }
}

function renderStatus(status) {
  const {problems, counts, reportedBy, featureLevel} = status;
  const worstSeverity = problems.some(it => it.severity === 'CRITICAL') ? 'CRITICAL' : 'WARNING';
  renderHeadline(status.healthy ? 'GOOD' : worstSeverity, status.summary, partitionCounts(counts));
  render(
    'source',
    `Live from node ${reportedBy} · feature level ${featureLevel} · ${formatTime(Date.now())}`,
  );
  render('problems', problems.map(problemItem));
  render(
    'nodes',
    status.nodes.map(node => nodeCard(node, status.stale)),
  );
  render('events', status.events.map(eventItem));
  render(
    'type-names',
    status.machines.map(it => element('option', it.type)),
  );
  byId('machines').classList.toggle('old', status.stale);
  render('types', machineTypeTable(status.machines));
  render('failovers', failoverTable(status.failovers));
  render('backup', backupLine(status));
  renderWriteRate(status.records);
}

function partitionCounts({offline, underMinIsr, underReplicated}) {
  if (![offline, underMinIsr, underReplicated].every(isKnown)) {
    return 'How many partitions are offline or under-replicated is unknown, because no controller answers.';
  }
  return [
    `${formatNumber(offline)} offline`,
    `${formatNumber(underMinIsr)} under min ISR`,
    `${formatNumber(underReplicated)} under-replicated`,
  ].join(' · ');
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
  // The total drops when a topic is deleted, and is unknown while a leader does not respond. Start
  // again then, to avoid a rate that was never measured.
  if (!isKnown(records) || records < rateSamples.at(-1)?.records) rateSamples = [];
  if (isKnown(records)) {
    rateSamples = [...rateSamples.slice(-MAX_RATE_SAMPLES), {timeMs: performance.now(), records}];
  }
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
      formatAtLeast(it.machines, it.partial),
      formatAtLeast(it.inMemory, it.partial),
      formatAtLeast(it.timers, it.partial),
      it.parked > 0 || it.partial ? pill('WARNING', formatAtLeast(it.parked, it.partial)) : '0',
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
function backupLine({backup, stale}) {
  if (!backup) return null;
  const text = backup.lastCompleteMs
    ? `Last backup: ${formatTime(backup.lastCompleteMs)}, ${formatDuration(backup.ageMs)} ago`
    : 'No backup yet';
  return [
    element('span.muted', text, stale && ', as far as this node knows'),
    changeButton('Back up now', 'backup'),
  ];
}
