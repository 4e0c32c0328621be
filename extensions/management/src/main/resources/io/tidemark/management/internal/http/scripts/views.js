// Keeps track of the view that is shown below the cluster's status, such as the table of topics or
// one state machine, and loads its content from the API.

import {request} from './api.js';
import {link, table} from './components.js';
import {byId, render} from './dom.js';
import {formatNumber} from './format.js';
import {machineDetails, parkedTimerTable} from './machine.js';
import {partitionDetails, partitionTitle} from './partition.js';
import {loadRecords} from './records.js';
import {entityTable, PAGED_TABLES, topicTables} from './tables.js';

/** The views by their names in the URL. */
export const VIEWS = {
  partitions: {title: 'Partitions', load: loadPagedTable, refreshesWithStatus: true},
  partition: {title: 'Partition', load: loadPartition, refreshesWithStatus: true},
  topics: {title: 'Topics', load: loadPagedTable, refreshesWithStatus: true},
  topic: {title: 'Topic', load: loadTopic},
  groups: {title: 'Consumer groups', load: loadPagedTable, refreshesWithStatus: true},
  group: {title: 'Group', load: loadPagedTable, refreshesWithStatus: true},
  records: {title: 'Records', load: view => loadRecords(view.query, () => view === current)},
  machine: {title: 'State machine', load: loadMachine},
  entity: {title: 'History', load: loadEntity},
  logging: {title: 'Log levels of this node', load: loadLogLevels},
};

/**
 * The name, query and page of the view that is shown. Navigating replaces this object, so a loader
 * can compare it with its own to drop a response that arrives after the operator has moved on.
 */
let current;

export const currentView = () => current;

/** Clears the previous view, and loads the first page of another one. */
export function openView(name, query) {
  const isMachineType = name === 'machine' && !query.id;
  render('title', isMachineType ? 'State machines' : `${VIEWS[name].title} ${query.id ?? ''}`);
  for (const id of ['table', 'note', 'error', 'outcome']) render(id);
  for (const id of ['fold', 'previous', 'next']) setPagingButton(id, null);
  updateView({name, query, from: 0, hideInternal: true});
}

/** Changes some properties of the current view, such as its page, and loads it again. */
export function updateView(properties) {
  current = {...current, ...properties};
  reloadView();
}

/** Loads the current view's content. A failure is shown on the page instead of being thrown. */
export async function reloadView() {
  const view = current;
  try {
    await VIEWS[view.name].load(view);
    if (view === current) render('error');
  } catch (error) {
    if (view === current) renderError(error);
  }
}

export function renderError(error) {
  render('error', error.message);
}

/** Makes a button apply these properties to the view, or hides the button if there are none. */
function setPagingButton(id, properties) {
  byId(id).hidden = !properties;
  byId(id).onclick = () => updateView(properties);
}

async function loadPagedTable(view) {
  const filter = byId('filter').value;
  const {total, from, pageRows, foldable, rows} = await request(view.name, {
    ...view.query,
    filter,
    from: view.from,
    fold: view.hideInternal && !filter,
  });
  if (view !== current) return;
  const {headings, cells} = PAGED_TABLES[view.name];
  const rowRange = `${formatNumber(from + 1)} to ${formatNumber(from + rows.length)}`;
  render('fold', `${view.hideInternal ? 'Show' : 'Hide'} ${formatNumber(foldable)} internal`);
  render('table', table(headings, rows.map(cells)));
  const isAllHidden = total === 0 && foldable > 0;
  const emptyNote = isAllHidden ? `All ${view.name} are internal, and hidden` : 'None found';
  render('note', rows.length ? `${rowRange} of ${formatNumber(total)}` : emptyNote);
  setPagingButton('fold', foldable > 0 && !filter && {hideInternal: !view.hideInternal, from: 0});
  setPagingButton('previous', from > 0 && {from: Math.max(0, from - pageRows)});
  setPagingButton('next', from + pageRows < total && {from: from + pageRows});
}

async function loadPartition(view) {
  const report = await request('partition', view.query);
  if (view !== current) return;
  render('title', partitionTitle(report));
  render('table', partitionDetails(report));
  render('note', link('Show the records of this partition', 'records', view.query));
}

async function loadTopic(view) {
  const topic = await request('topic', view.query);
  if (view !== current) return;
  render('table', topicTables(topic));
  render(
    'note',
    topic.settings
      ? 'The size is that of one replica of each partition.'
      : 'Its settings need DESCRIBE_CONFIGS on the topic.',
  );
}

async function loadEntity(view) {
  if (!view.query.entity) {
    render('note', 'Enter the persistence ID of an entity in the replicated journal.');
    return;
  }
  const {highest, deletedTo, events, next, state} = await request('entity', {
    id: view.query.entity,
    from: view.from,
  });
  if (view !== current) return;
  const deletion = deletedTo ? ` Events up to ${formatNumber(deletedTo)} are deleted.` : '';
  render('table', entityTable(events, state));
  render('note', `The highest sequence number is ${formatNumber(highest)}.${deletion}`);
  setPagingButton('next', next > 0 && {from: next});
}

/** Shows the state machine that the query names, or else the parked timers of its type. */
async function loadMachine(view) {
  const {type, id} = view.query;
  if (!type) {
    render('note', 'Choose a type. Without an ID, you get its parked timers.');
  } else if (id) {
    const machine = await request('machine', {type, id});
    if (view !== current) return;
    render('table', machineDetails(type, machine));
  } else {
    const {parked} = await request('parked', {type});
    if (view !== current) return;
    render('table', parkedTimerTable(type, parked));
    render('note', `Parked timers listed: ${formatNumber(parked.length)}`);
  }
}

async function loadLogLevels(view) {
  const {readOnly, levels} = await request('log-levels');
  if (view !== current) return;
  byId('set').disabled = readOnly;
  render('table', table(['Logger', 'Level'], Object.entries(levels)));
  render(
    'note',
    readOnly ? 'This dashboard is read-only.' : 'A change lasts until the process exits.',
  );
}
