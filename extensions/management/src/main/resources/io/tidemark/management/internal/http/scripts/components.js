// Builds the small elements that several views share. A "tone", such as GOOD or WARNING, is a class
// in page.css that selects a colour.

import {element} from './dom.js';
import {formatDuration, formatTime} from './format.js';

/** Creates a link to another view of the dashboard. */
export function link(text, viewName, query) {
  return Object.assign(element('a', text), {href: `#${viewName}?${new URLSearchParams(query)}`});
}

/** Creates a small coloured label. */
export function pill(tone, text) {
  return element(`span.pill.${tone}`, text.toLowerCase());
}

/** Creates a table, or returns null if there are no rows. Each row is an array of cell contents. */
export function table(headings, rows) {
  if (rows.length === 0) return null;
  const row = (cellTag, cells) =>
    element(
      'tr',
      cells.map(cell => element(cellTag, cell)),
    );
  const bodyRows = rows.map(cells => row('td', cells));
  return element('table', element('thead', row('th', headings)), element('tbody', bodyRows));
}

/**
 * Creates a button that starts one of the changes in changes.js. The button has data attributes
 * instead of a listener, because a refresh can reuse its element for another button.
 */
export function changeButton(text, change, parameters) {
  const button = element('button', text);
  Object.assign(button.dataset, {change}, parameters);
  return button;
}

/** Creates a list item for a cluster event, such as a leader election. */
export function eventItem({severity, timeMs, text}) {
  return element(`li.${severity}`, element('time', formatTime(timeMs)), text);
}

/** Creates a label that says whether a consumer group keeps up. */
export function progressPill({lag, stalledMs}) {
  if (stalledMs > 0) return pill('WARNING', `no commit for ${formatDuration(stalledMs)}`);
  return lag > 0 ? pill('INFO', 'behind') : pill('GOOD', 'up to date');
}

/** Returns the tone and the text that describe a replica's role in its partition. */
export function replicaRole(replica, leader) {
  if (replica.failed) return ['CRITICAL', 'log failed'];
  if (replica.node === leader) return ['LEADER', 'leader'];
  if (replica.inSync) return ['INFO', 'in sync'];
  if (replica.joining) return ['PLAIN', 'moving here'];
  return replica.endOffset < 0 ? ['CRITICAL', 'offline'] : ['WARNING', 'behind'];
}
