// Builds the view of one partition. Each replica's log is drawn as two bars: one for the whole log,
// and one that magnifies its end, where replicas differ. The bars are SVG, because the Content
// Security Policy forbids the style attributes that HTML would need.
//
// A range of offsets is an object {from, until}, where `until` is exclusive.

import {request} from './api.js';
import {eventItem, link, pill, replicaRole, table} from './components.js';
import {element, render, svgElement} from './dom.js';
import {formatDuration, formatNumber, isKnown} from './format.js';
import {isCurrent, markAsOld} from './view.js';

const EPOCH_COLOURS = 6;
const BAR = {y: 19, height: 28};
const MIN_PERCENT_FOR_LABEL = 20;

/** The vertical extent of a marker's line, and the position of its label, on each side of a bar. */
const MARKER = {
  above: {y1: 3, y2: BAR.y + BAR.height, labelY: 13},
  below: {y1: BAR.y + BAR.height, y2: 64, labelY: 62},
};

const epochClass = epoch => (epoch < 0 ? 'epoch' : `epoch epoch-${epoch % EPOCH_COLOURS}`);
const epochName = epoch => (epoch < 0 ? 'earlier epochs' : `epoch ${epoch}`);
const formatLagTime = ms => (isKnown(ms) && ms < 1000 ? `${ms} ms` : formatDuration(ms));
const abbreviateOffset = offset => (offset < 1e5 ? String(offset) : `…${String(offset).slice(-3)}`);

export async function loadPartition(view) {
  const report = await request('partition', view.query);
  if (!isCurrent(view)) return;
  render('title', partitionTitle(report));
  render('table', partitionDetails(report));
  markAsOld(report.stale);
  render(
    'note',
    link('Show the records of this partition', 'records', view.query),
    ' · ',
    link('Show its topic', 'topic', {id: report.topic}),
  );
}

function partitionTitle({topic, partition, leader, leaderEpoch, replicas, stale}) {
  const leadership = leader < 0 ? 'No leader' : `Node ${leader} ${stale ? 'last led' : 'leads'}`;
  const isr = replicas.filter(it => it.inSync).map(it => it.node);
  return [
    `Partition ${topic}-${partition} `,
    element(
      'small.facts',
      `${leadership} in epoch ${leaderEpoch} · ISR: ${isr.join(', ') || 'empty'}`,
    ),
  ];
}

/** Builds the drawing of the replicas' logs, the followers' lag and the partition's events. */
function partitionDetails({leader, replicas, events}) {
  const lagRows = replicas
    .filter(it => it.node !== leader)
    .map(it => [`Node ${it.node}`, formatNumber(it.lag), formatLagTime(it.lagMs)]);
  return [
    replicaLogs(replicas, leader),
    element(
      'div.details',
      element(
        'div.lag',
        element('h3', 'Follower lag'),
        table(['Follower', 'In records', 'In time'], lagRows),
      ),
      element(
        'div',
        element('h3', 'Elections, ISR changes and truncations'),
        element(
          'ol.events',
          events.length ? events.map(eventItem) : element('li.muted', 'No recent events'),
        ),
      ),
    ),
  ];
}

/** Draws the logs of all replicas on the same scale, with a legend of the leader epochs. */
function replicaLogs(replicas, leader) {
  const responding = replicas.filter(it => it.endOffset >= 0);
  const wholeRange = {
    from: Math.min(...responding.map(it => it.startOffset)),
    until: Math.max(0, ...responding.map(it => it.endOffset)),
  };
  const tailLength = window.innerWidth > 1100 ? 12 : 6;
  const tailStart = Math.max(0, wholeRange.until - tailLength);
  const tailRange = {from: tailStart, until: tailStart + tailLength};
  const epochs = [...new Set(responding.flatMap(epochRanges).map(it => it.epoch))];
  epochs.sort((a, b) => a - b);
  return element(
    'div.logs',
    element(
      'div.log.headings',
      element('small', 'Replica'),
      element('small', 'Whole log'),
      element('small', 'Last offsets'),
    ),
    replicas.map(it =>
      element(
        `div.log.node-${it.node}`,
        element('div.spread', element('b', `Node ${it.node}`), pill(...replicaRole(it, leader))),
        it.endOffset < 0
          ? element('p.absent.muted', 'This replica does not answer')
          : [wholeLogBar(it, wholeRange), logTailBar(it, tailRange)],
      ),
    ),
    element(
      'div.legend',
      epochs.map(it =>
        element('small', Object.assign(element('i'), {className: epochClass(it)}), epochName(it)),
      ),
      element('small', element('i.epoch.uncommitted'), 'not yet known to be committed'),
    ),
  );
}

/** Draws a whole log, with one block for each leader epoch. */
function wholeLogBar(replica, barRange) {
  const blocks = epochRanges(replica).map(range => {
    const width = percentOfBar(range.until, barRange) - percentOfBar(range.from, barRange);
    const label = width > MIN_PERCENT_FOR_LABEL && epochName(range.epoch);
    return offsetBlock(range, barRange, epochClass(range.epoch), label);
  });
  return svgElement(
    'svg',
    {class: 'whole'},
    barBackground(),
    blocks,
    offsetMarker(replica.startOffset, barRange, 'below', 'log start'),
    offsetMarker(replica.endOffset, barRange, 'below'),
    offsetMarker(replica.highWatermark, barRange, 'above'),
  );
}

/** Draws the end of a log, with one block for each offset. */
function logTailBar(replica, barRange) {
  const blocks = [];
  for (const {epoch, from, until} of epochRanges(replica)) {
    for (let offset = Math.max(from, barRange.from); offset < until; offset++) {
      const commitClass = offset < replica.highWatermark ? 'committed' : 'uncommitted';
      const classes = `${epochClass(epoch)} ${commitClass}`;
      const range = {epoch, from: offset, until: offset + 1};
      blocks.push(offsetBlock(range, barRange, classes, abbreviateOffset(offset)));
    }
  }
  const markerOrArrow = (offset, side, label) =>
    offsetMarker(offset, barRange, side, label) ??
    svgElement('text', {y: MARKER[side].labelY}, `← ${label} ${formatNumber(offset)}`);
  return svgElement(
    'svg',
    {class: 'tail'},
    barBackground(),
    blocks,
    markerOrArrow(replica.highWatermark, 'above', 'high watermark'),
    markerOrArrow(replica.endOffset, 'below', 'log end'),
  );
}

/**
 * Returns the range of offsets of each leader epoch in a log. A replica reports only its latest
 * epochs, so epoch -1 stands for all earlier ones.
 */
function epochRanges({epochs, startOffset, endOffset}) {
  return [{epoch: -1, startOffset}, ...epochs]
    .map((it, index) => ({
      epoch: it.epoch,
      from: it.startOffset,
      until: epochs[index]?.startOffset ?? endOffset,
    }))
    .filter(it => it.from < it.until);
}

/** Converts an offset to a horizontal position, in percent of a bar that spans the given range. */
function percentOfBar(offset, {from, until}) {
  return (100 * (offset - from)) / Math.max(1, until - from);
}

function barBackground() {
  return svgElement('rect', {...BAR, class: 'track', width: '100%', rx: 2});
}

/** Draws a range of offsets from one leader epoch as a rectangle, with an optional label. */
function offsetBlock({epoch, from, until}, barRange, classes, label) {
  const left = percentOfBar(from, barRange);
  const right = percentOfBar(until, barRange);
  // Without a minimum width, an epoch with few records would be invisible in a long log.
  const width = Math.max(1, right - left);
  return svgElement(
    'g',
    {class: classes},
    svgElement(
      'title',
      {},
      `Offsets ${formatNumber(from)} to ${formatNumber(until - 1)}: ${epochName(epoch)}`,
    ),
    svgElement('rect', {...BAR, x: `${Math.max(0, right - width)}%`, width: `${width}%`, rx: 2}),
    label &&
      svgElement(
        'text',
        {x: `${(left + right) / 2}%`, y: BAR.y + 18, 'text-anchor': 'middle'},
        label,
      ),
  );
}

/**
 * Draws a vertical line at an offset, or returns null if the offset is before the bar. The optional
 * label extends towards the bar's middle, where there is more room.
 */
function offsetMarker(offset, barRange, side, label) {
  const percent = percentOfBar(offset, barRange);
  if (percent < 0) return null;
  const x = `${percent}%`;
  const {y1, y2, labelY} = MARKER[side];
  const alignment = percent > 50 ? {dx: -6, 'text-anchor': 'end'} : {dx: 6, 'text-anchor': 'start'};
  return svgElement(
    'g',
    {class: `mark ${side}`},
    svgElement('line', {x1: x, x2: x, y1, y2}),
    label && svgElement('text', {x, y: labelY, ...alignment}, `${label} ${formatNumber(offset)}`),
  );
}
