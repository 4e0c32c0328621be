// Builds the small elements that several views share. A "tone", such as GOOD or WARNING, is a class
// in page.css that selects a colour.

import {element} from './dom.js';
import {formatTime} from './format.js';

/** Creates a link to another view of the dashboard. */
export function link(text, viewName, query) {
  return Object.assign(element('a', text), {href: `#${viewName}?${new URLSearchParams(query)}`});
}

/** Creates a small coloured label from a text, or from a constant such as UP_TO_DATE. */
export function pill(tone, text) {
  return element(`span.pill.${tone}`, text.toLowerCase().replaceAll('_', ' '));
}

/**
 * Creates a table, or returns null if there are no rows. A heading is a text or a `th` element, and a
 * row is an array of cell contents. Each cell carries its heading as a label, because a narrow screen
 * shows a row as a block.
 */
export function table(headings, rows) {
  if (rows.length === 0) return null;
  const headingCells = headings.map(it => (it.tagName === 'TH' ? it : element('th', it)));
  const bodyCell = (content, index) => {
    const cell = element('td', content);
    cell.dataset.label = headingCells[index].textContent;
    return cell;
  };
  const bodyRows = rows.map(cells => element('tr', cells.map(bodyCell)));
  return element(
    'table',
    element('thead', element('tr', headingCells)),
    element('tbody', bodyRows),
  );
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

/** Returns the tone and the text that describe a replica's role in its partition. */
export function replicaRole(replica, leader) {
  if (replica.failed) return ['CRITICAL', 'log failed'];
  // The metadata can still list a replica as in sync whose node has stopped answering.
  if (replica.inSync && replica.endOffset < 0) return ['WARNING', 'no answer'];
  if (replica.node === leader) return ['LEADER', 'leader'];
  if (replica.inSync) return ['INFO', 'in sync'];
  if (replica.joining) return ['PLAIN', 'moving here'];
  return replica.endOffset < 0 ? ['CRITICAL', 'offline'] : ['WARNING', 'behind'];
}
