// Shows the view of one entity: a page of its events, followed by its durable state if it has one.

import {request} from './api.js';
import {table} from './components.js';
import {element, render} from './dom.js';
import {formatDateTime, formatNumber} from './format.js';
import {isCurrent, setCursorButtons} from './view.js';

export async function loadEntity(view) {
  if (!view.query.entity) {
    render('note', 'Enter the persistence ID of an entity in the replicated journal.');
    return;
  }
  const {highest, deletedTo, events, next, state} = await request('entity', {
    id: view.query.entity,
    from: view.cursors.at(-1) ?? 0,
  });
  if (!isCurrent(view)) return;
  const deletion = deletedTo ? ` Events up to ${formatNumber(deletedTo)} are deleted.` : '';
  render('table', entityTable(events, state));
  render('note', `The highest sequence number is ${formatNumber(highest)}.${deletion}`);
  setCursorButtons(view, next > 0 && next);
}

function entityTable(events, state) {
  const row = (entry, label) => [
    label,
    element('time', formatDateTime(entry.timeMs)),
    element('span.name', entry.type || '–'),
    entry.tags.length > 0 && element('span.name', entry.tags.join(', ')),
    element('code', entry.value),
  ];
  const rows = events.map(event => row(event, formatNumber(event.sequenceNr)));
  if (state) rows.push(row(state, `state ${formatNumber(state.sequenceNr)}`));
  return table(['Number', 'Time', 'Type', 'Tags', 'Value'], rows);
}
