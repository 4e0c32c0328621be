// Builds the view "Records" inside the element with the ID "records", and loads its content: a page
// of a search, or the one record that the query's `open` names, as in "open=3-1200".

import {request} from './api.js';
import {link} from './components.js';
import {byId, element, render} from './dom.js';
import {formatNumber} from './format.js';
import {RecordSearch} from './record-search.js';
import {recordDetails, recordList} from './record-table.js';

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
  field('Key', {name: 'key', placeholder: 'any', autocomplete: 'off', spellcheck: false}),
  element('button', 'Show records'),
  create('datalist', {id: 'topics'}),
);
const notation = create(
  'select',
  {id: 'record-notation', onchange: () => drawContent()},
  new Option('Automatic', 'auto'),
  new Option('Text', 'text'),
  new Option('Hex', 'hex'),
);
const note = create('span.muted', {id: 'record-note', role: 'status'});
const toolbar = element('div.bar', note, element('label', 'Show as', notation));
const failure = create('p', {id: 'record-error', role: 'alert'});
const unavailable = create('ul.WARNING', {id: 'record-unavailable'});
const content = create('div', {id: 'record-content'});
const paging = create('div.bar', {id: 'record-paging'});

/** Draws the content again, in the chosen notation. */
let drawContent = () => {};

/** The last search, with its query, its page, and whether one of its records has been opened. */
let last = null;

/** Counts the loads, so that an overtaken load neither draws nor sends further requests. */
let loadCount = 0;

form.topic.setAttribute('list', 'topics');
form.topic.oninput = suggestTopics;
form.topic.onfocus = suggestTopics;
byId('records').append(form, toolbar, failure, unavailable, content, paging);

/** Shows what the query selects, unless the operator moves on before it has been loaded. */
export async function loadRecords({open, ...query}, isCurrent) {
  for (const input of form.querySelectorAll('input')) input.value = query[input.name] ?? '';
  for (const part of [failure, unavailable, content, paging]) part.replaceChildren();
  drawContent = () => {};
  const load = ++loadCount;
  const isWanted = () => load === loadCount && isCurrent();
  const queryText = `${new URLSearchParams(query)}`;
  if (!query.topic) {
    note.textContent = 'Choose a topic. Without offset, time or key, you get its newest records.';
  } else if (open) {
    if (last) last.isInterrupted = true;
    await showRecord(query, open, isWanted);
  } else {
    // On the way back from a record, the operator expects the same page, and not a new search.
    const resumes = last?.isInterrupted && last.isIdle && last.queryText === queryText;
    if (!resumes) last = {query, queryText, search: new RecordSearch(query), page: 0};
    last.isInterrupted = false;
    await showPage(last, last.page, isWanted, !resumes);
  }
}

async function showRecord(query, open, isWanted) {
  const [partition, offset = ''] = open.split('-');
  note.replaceChildren(link('Back to the list', 'records', query));
  try {
    const record = await request('record', {topic: query.topic, partition, offset});
    if (!isWanted()) return;
    const showErrorIfWanted = error => isWanted() && showError(error);
    drawContent = () =>
      content.replaceChildren(
        recordDetails(query.topic, record, notation.value, showErrorIfWanted),
      );
    drawContent();
    toolbar.scrollIntoView({block: 'nearest'});
  } catch (error) {
    if (isWanted()) showError(error);
  }
}

/** Shows a page of the search, and its records as they are found. */
async function showPage(state, page, isWanted, reads = true) {
  const {search, query} = state;
  const hadFocus = paging.contains(document.activeElement) && document.activeElement.id;
  if (page !== state.page) toolbar.scrollIntoView({block: 'nearest'});
  Object.assign(state, {page, isIdle: false});
  let drawnCount = -1;
  drawContent = () => {
    drawnCount = search.records(page).length;
    content.replaceChildren(recordList(search.records(page), query, notation.value));
  };
  const drawProgress = () => {
    if (!isWanted()) return false;
    if (drawnCount !== search.records(page).length) drawContent();
    unavailable.replaceChildren(...unavailableItems(search.unavailable));
    return true;
  };
  note.textContent = 'Reading…';
  paging.replaceChildren();
  showError(null);
  let error = null;
  try {
    if (reads) await search.fill(page, drawProgress);
  } catch (caught) {
    error = caught;
  }
  state.isIdle = true;
  if (!drawProgress()) return;
  showError(error);
  note.textContent = error ? '' : describePage(search, page);

  const button = (id, text, target) =>
    create('button', {id, onclick: () => showPage(state, target, isWanted)}, text);
  const buttons = [
    search.hasPage(page - 1) && button('record-previous', 'Previous', page - 1),
    search.isIncomplete(page) && button('record-more', error ? 'Try again' : 'Keep reading', page),
    (page < 0 || search.hasPage(page + 1)) && button('record-next', 'Next', page + 1),
  ];
  paging.replaceChildren(...buttons.filter(Boolean));
  if (hadFocus) byId(hadFocus)?.focus({preventScroll: true});
}

function describePage(search, page) {
  const count = search.records(page).length;
  const order = count > 1 ? `, ${search.newestFirst ? 'newest' : 'oldest'} first` : '';
  const found = `${formatNumber(count)} found${order}.`;
  if (search.isIncomplete(page) || page < 0 || search.hasPage(page + 1)) {
    return `${found} There is more to read.`;
  }
  const isPartial = search.unavailable.size > 0;
  return `${found} ${isPartial ? 'Some partitions were not searched.' : 'This is the end.'}`;
}

/** Creates one line for each reason, which names all partitions that have this reason. */
function unavailableItems(reasons) {
  return [...Map.groupBy(reasons.keys(), it => reasons.get(it))].map(([reason, partitions]) => {
    const subject = partitions.length > 1 ? 'Each of the partitions' : 'Partition';
    return element('li', `${subject} ${partitions.join(', ')} was not searched: ${reason}.`);
  });
}

function showError(error) {
  failure.textContent = error?.message ?? '';
  if (error) failure.scrollIntoView({block: 'nearest'});
}

function submitSearch(event) {
  event.preventDefault();
  last = null;
  const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value));
  // Assigning the fragment would do nothing if the operator repeats a search.
  history.pushState(null, '', `#records?${query}`);
  window.dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Suggests topics. A failure is left to the search itself to report. */
async function suggestTopics() {
  const {rows} = await request('topics', {filter: form.topic.value}).catch(() => ({rows: []}));
  const options = rows.map(topic => element('option', topic.name));
  render('topics', options);
}
