// Builds the view "Records" inside the element with the ID "records", and loads its content.

import {request} from './api.js';
import {byId, element, render} from './dom.js';
import {searchRecords} from './record-search.js';
import {recordTable} from './record-table.js';

const create = (tag, properties, ...children) =>
  Object.assign(element(tag, ...children), properties);
const field = (label, properties) => element('label', label, create('input', properties));

const form = create(
  'form',
  {id: 'search', onsubmit: submitSearch},
  field('Topic', {name: 'topic', required: true, autocomplete: 'off'}),
  field('Partition', {name: 'partition', type: 'number', min: 0, placeholder: 'all'}),
  field('From offset', {name: 'offset', type: 'number', min: 0}),
  field('From time', {name: 'time', type: 'datetime-local', step: 1}),
  field('Key', {name: 'key', placeholder: 'any'}),
  element('button', 'Show records'),
  create('datalist', {id: 'topics'}),
);
const next = create('button', {hidden: true}, 'Next');
form.topic.setAttribute('list', 'topics');
form.topic.oninput = suggestTopics;
form.topic.onfocus = suggestTopics;
byId('records').append(
  form,
  create('div', {id: 'record-table'}),
  element('div.bar', create('span.muted', {id: 'record-note'}), next),
);

/** Shows the records that the query selects, unless the operator has moved on in the meantime. */
export async function loadRecords(query, isCurrent, start = null) {
  for (const input of form.querySelectorAll('input')) input.value = query[input.name] ?? '';
  render('record-table');
  render('record-note', query.topic ? null : 'Choose a topic.');
  next.hidden = true;
  if (!query.topic) return;
  const {records, cursor} = await searchRecords(query, start, isCurrent);
  if (!isCurrent()) return;
  render('record-table', recordTable(records));
  const rest = cursor ? 'There is more to read.' : 'This is the end.';
  render('record-note', `${records.length} found. ${rest}`);
  next.hidden = !cursor;
  next.onclick = () => loadRecords(query, isCurrent, cursor).catch(showError);
}

function submitSearch(event) {
  event.preventDefault();
  const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value));
  history.pushState(null, '', `#records?${query}`);
  window.dispatchEvent(new HashChangeEvent('hashchange'));
}

async function suggestTopics() {
  const {rows} = await request('topics', {filter: form.topic.value}).catch(() => ({rows: []}));
  render(
    'topics',
    rows.map(topic => element('option', topic.name)),
  );
}

const showError = error => render('error', error.message);
