// The page of one partition. Each replica's log is drawn twice: as a whole, and magnified at its end, where replicas differ.
// The bars are SVG, because the content security policy forbids the style attributes that HTML would need.

const EPOCH_COLOURS = 6;
const BAR = {y: 19, height: 28};

/** Like el, but for SVG. */
function shape(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, value));
  element.append(...children.flat(2).filter(Boolean));
  return element;
}

const epochClass = epoch => epoch < 0 ? 'epoch' : `epoch epoch-${epoch % EPOCH_COLOURS}`;
const epochName = epoch => epoch < 0 ? 'earlier epochs' : `epoch ${epoch}`;

/** The offsets of each leader epoch. A replica reports only its latest epochs, and -1 stands for all earlier ones. */
const epochRanges = ({epochs, startOffset, endOffset}) => [{epoch: -1, startOffset}, ...epochs]
  .map((it, index) => ({epoch: it.epoch, from: it.startOffset, until: epochs[index]?.startOffset ?? endOffset}))
  .filter(it => it.from < it.until);

/** Converts an offset to a percentage of a bar that spans the range. */
const position = (offset, {from, until}) => 100 * (offset - from) / Math.max(1, until - from);

function block(part, range, classes, label) {
  const [left, right] = [position(part.from, range), position(part.until, range)];
  // An epoch with few records would be invisible in a long log.
  const width = Math.max(1, right - left);
  return shape('g', {class: classes},
    shape('title', {}, `Offsets ${number(part.from)} to ${number(part.until - 1)}: ${epochName(part.epoch)}`),
    shape('rect', {...BAR, x: `${Math.max(0, right - width)}%`, width: `${width}%`, rx: 2}),
    label && shape('text', {x: `${(left + right) / 2}%`, y: BAR.y + 18, 'text-anchor': 'middle'}, label));
}

/** A line at an offset. Its label goes above or below the bar, on the side that has more room. */
function mark(offset, range, side, label) {
  const at = position(offset, range);
  const x = `${at}%`;
  const [y1, y2, y] = side === 'above' ? [3, BAR.y + BAR.height, 13] : [BAR.y + BAR.height, 64, 62];
  return at >= 0 && shape('g', {class: `mark ${side}`},
    shape('line', {x1: x, x2: x, y1, y2}),
    label && shape('text', {x, y, dx: at > 50 ? -6 : 6, 'text-anchor': at > 50 ? 'end' : 'start'}, `${label} ${number(offset)}`));
}

const track = () => shape('rect', {...BAR, class: 'track', width: '100%', rx: 2});

const wholeLog = (replica, range) => shape('svg', {class: 'whole'}, track(),
  epochRanges(replica).map(it =>
    block(it, range, epochClass(it.epoch), position(it.until, range) - position(it.from, range) > 20 && epochName(it.epoch))),
  mark(replica.startOffset, range, 'below', 'log start'),
  mark(replica.endOffset, range, 'below'),
  mark(replica.highWatermark, range, 'above'));

function logTail(replica, range) {
  const cells = [];
  for (const {epoch, from, until} of epochRanges(replica)) {
    for (let offset = Math.max(from, range.from); offset < until; offset++) {
      const classes = `${epochClass(epoch)} ${offset < replica.highWatermark ? 'committed' : 'uncommitted'}`;
      cells.push(block({epoch, from: offset, until: offset + 1}, range, classes, offset < 1e5 ? `${offset}` : `…${`${offset}`.slice(-3)}`));
    }
  }
  const outside = (y, label, offset) => shape('text', {y}, `← ${label} ${number(offset)}`);
  return shape('svg', {class: 'tail'}, track(), cells,
    mark(replica.highWatermark, range, 'above', 'high watermark') || outside(13, 'high watermark', replica.highWatermark),
    mark(replica.endOffset, range, 'below', 'log end') || outside(62, 'log end', replica.endOffset));
}

function replicaLogs({leader, replicas}) {
  const answering = replicas.filter(it => it.endOffset >= 0);
  const whole = {from: Math.min(...answering.map(it => it.startOffset)), until: Math.max(0, ...answering.map(it => it.endOffset))};
  const tailLength = innerWidth > 1100 ? 12 : 6;
  const tailStart = Math.max(0, whole.until - tailLength);
  const epochs = [...new Set(answering.flatMap(epochRanges).map(it => it.epoch))].sort((a, b) => a - b);
  return el('div.logs',
    el('div.log.headings', el('small', 'Replica'), el('small', 'Whole log'), el('small', 'Last offsets')),
    replicas.map(it => el(`div.log.node-${it.node}`,
      el('div.spread', el('b', `Node ${it.node}`), pill(...roleOf(it, leader))),
      it.endOffset < 0
        ? el('p.absent.muted', 'This replica does not answer')
        : [wholeLog(it, whole), logTail(it, {from: tailStart, until: tailStart + tailLength})])),
    el('div.legend',
      epochs.map(it => el('small', Object.assign(el('i'), {className: epochClass(it)}), epochName(it))),
      el('small', el('i.epoch.uncommitted'), 'not yet known to be committed')));
}

const lagTime = ms => ms >= 0 && ms < 1000 ? `${ms} ms` : duration(ms);

const partitionView = report => [
  replicaLogs(report),
  el('div.details',
    el('div.lag', el('h3', 'Follower lag'),
      table(['Follower', 'In records', 'In time'], report.replicas.filter(it => it.node !== report.leader).map(it =>
        [`Node ${it.node}`, number(it.lag), lagTime(it.lagMs)]))),
    el('div', el('h3', 'Elections, ISR changes and truncations'),
      el('ol.events', report.events.length ? report.events.map(eventItem) : el('li.muted', 'No recent events'))))];

const partitionTitle = ({topic, partition, leader, leaderEpoch, replicas}) => [
  `Partition ${topic}-${partition} `,
  el('small.facts', `${leader < 0 ? 'No leader' : `Node ${leader} leads`} in epoch ${leaderEpoch}`
    + ` · ISR: ${replicas.filter(it => it.inSync).map(it => it.node).join(', ') || 'empty'}`)];
