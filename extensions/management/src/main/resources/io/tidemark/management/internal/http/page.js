// Requests, navigation and the keyboard. The address after # says what is shown, so each view can be shared.

const REFRESH_MS = 400;
const MACHINE_REFRESH_MS = 2000;
const STATUS_TIMEOUT_MS = 5000;
const SEARCH_TIMEOUT_MS = 15000;
const SEARCH_REQUESTS = 30;
const SEARCH_RECORDS = 50;
const MAX_IN_URI = 500;
const RATE_SAMPLES = 60;
const TITLES = {partitions: 'Partitions', partition: 'Partition', topics: 'Topics', topic: 'Topic', groups: 'Consumer groups', group: 'Group', records: 'Records', machine: 'State machine', entity: 'History', logging: 'Log levels of this node'};

/** Replaced at each change, so that late answers for an earlier one can be dropped. */
let place;
let samples = [];

async function api(name, query = {}, method = 'GET') {
  const short = new URLSearchParams();
  const headers = {};
  // See HeaderParameters.java.
  [...new URLSearchParams(query)].forEach(([key, value], index) => {
    if (`${new URLSearchParams({[key]: value})}`.length <= MAX_IN_URI) short.append(key, value);
    else headers[`tidemark-parameter-${index}`] = btoa(String.fromCharCode(...new TextEncoder().encode(`${key}=${value}`)));
  });
  const url = `${location.origin}${location.pathname.replace(/\/$/, '')}/api/${name}?${short}`;
  const signal = AbortSignal.timeout(method !== 'GET' || ['records', 'entity', 'machine', 'parked', 'list', 'type'].includes(name) ? SEARCH_TIMEOUT_MS : STATUS_TIMEOUT_MS);
  const response = await fetch(url, {method, headers, signal});
  const body = await response.json().catch(() => ({error: `The server answers with status ${response.status}`}));
  if (body.error) throw Object.assign(new Error(body.error), {refused: true, status: response.status});
  return body;
}

function showRate(records) {
  // The sum drops when a topic is deleted, or no replica of a partition answers.
  if (records < samples.at(-1)?.records) samples = [];
  samples = [...samples.slice(-RATE_SAMPLES), {at: performance.now(), records}];
  const rates = samples.slice(3).map((it, index) => 1000 * (it.records - samples[index].records) / (it.at - samples[index].at));
  const top = Math.max(1, ...rates);
  byId('curve').setAttribute('points', rates.map((it, index) => `${120 - 2 * (rates.length - index)},${30 - 28 * it / top}`).join(' '));
  show('rate', number(Math.round(rates.at(-1) ?? -1)));
}

async function loadStatus() {
  try {
    const status = await api('status');
    showStatus(status);
    showBackup(status.backup);
    showRate(status.records);
    document.body.classList.remove('stale');
  } catch (error) {
    document.body.classList.add('stale');
    show('source', 'Not live');
    if (error.refused) showHeadline('CRITICAL', 'This node gives no status', error.message);
    else showHeadline('CRITICAL', `The node at ${location.host} does not answer`, 'This is its last view. Open the dashboard of another node.');
  }
}

function offer(id, change) {
  byId(id).hidden = !change;
  byId(id).onclick = () => move(change);
}

async function loadTable(at) {
  const filter = byId('filter').value;
  const {total, from, pageRows, foldable, rows} = await api(at.view, {...at.query, filter, from: at.from, fold: at.fold && !filter});
  if (at !== place) return;
  show('fold', `${at.fold ? 'Show' : 'Hide'} ${number(foldable)} internal`);
  offer('fold', foldable > 0 && !filter && {fold: !at.fold, from: 0});
  show('table', table(TABLES[at.view].headings, rows.map(TABLES[at.view].cells)));
  show('note', rows.length ? `${number(from + 1)} to ${number(from + rows.length)} of ${number(total)}` : 'None found');
  offer('previous', from > 0 && {from: Math.max(0, from - pageRows)});
  offer('next', from + pageRows < total && {from: from + pageRows});
}

async function loadPartition(at) {
  const report = await api('partition', at.query);
  if (at !== place) return;
  show('title', partitionTitle(report));
  show('table', partitionView(report));
  show('note', link('Show the records of this partition', 'records', at.query));
}

async function loadTopic(at) {
  const topic = await api('topic', at.query);
  if (at !== place) return;
  show('table', table(TABLES.topics.headings.slice(0, -1), [TABLES.topics.cells(topic).slice(0, -1)]), topic.settings && settingsTable(topic.settings));
  show('note', topic.settings ? 'The size is that of one replica of each partition.' : 'Its settings need DESCRIBE_CONFIGS on the topic.');
}

/** Reads one partition after the other, until it has a page of records or has searched for long. */
async function loadRecords(at) {
  if (!at.query.topic) return show('note', 'Choose a topic. Without offset, time or key, you get the last records of each partition.');
  const query = {...at.query, time: at.query.time ? new Date(at.query.time).toISOString() : ''};
  const records = [];
  let cursor = at.cursor ?? {partition: Number(query.partition ?? 0)};
  for (let requests = 0; cursor && records.length < SEARCH_RECORDS && requests < SEARCH_REQUESTS; requests++) {
    show('note', `Reading partition ${cursor.partition}…`);
    const found = await api('records', {...query, ...cursor});
    if (at !== place) return;
    records.push(...found.records);
    show('table', recordTable(records));
    if (found.next < found.end) cursor = {...cursor, offset: found.next};
    else cursor = !query.partition && cursor.partition + 1 < found.partitions && {partition: cursor.partition + 1};
  }
  show('note', `${records.length} found. ${cursor ? 'There is more to read.' : 'This is the end.'}`);
  offer('next', cursor && {cursor});
}

async function loadHistory(at) {
  if (!at.query.entity) return show('note', 'Enter the persistence ID of an entity in the replicated journal.');
  const {highest, deletedTo, events, next, state} = await api('entity', {id: at.query.entity, from: at.from});
  if (at !== place) return;
  const row = (it, name) => [name, el('time', date(it.timeMs)), it.type || '–', it.tags.join(', '), el('code', it.value)];
  const rows = [...events.map(it => row(it, number(it.sequenceNr))), ...state ? [row(state, `state ${number(state.sequenceNr)}`)] : []];
  show('table', table(['Number', 'Time', 'Type', 'Tags', 'Value'], rows));
  show('note', `The highest sequence number is ${number(highest)}.${deletedTo ? ` Events up to ${number(deletedTo)} are deleted.` : ''}`);
  offer('next', next > 0 && {from: next});
}

/** Returns the content, the note below it, and the cursor of the next page. */
async function machinePage(query) {
  if (query.id) {
    const {machine} = await api('machine', query);
    return [machineView(machine), 'The timeline shows what compaction has left in the log.', machine.timeline.older];
  } else if (query.list) {
    const {ids, next} = await api('list', query);
    return [idList(query.type, ids), `IDs on this page: ${number(ids.length)}`, next];
  }
  const {parked, next} = await api('parked', query);
  return [parkedTable(query.type, parked), `Parked items${query.cause ? ' with this cause' : ''} on this page: ${number(parked.length)}`, next];
}

async function loadMachine(at) {
  if (!at.query.type) return show('note', 'Choose a type. Without an ID, you get its parked work and its lists.');
  const [[content, note, next], declared] = await Promise.all([machinePage({...at.query, from: at.cursor ?? ''}), at.declared ?? api('type', at.query)]);
  if (at !== place) return;
  // Only once, because a refresh must not replace the JSON that the operator is typing.
  if (!at.declared) showCommands(at.query.id ? declared.commands : {});
  at.declared = declared;
  show('tabs', typeTabs(at.query, declared.lists));
  show('table', content);
  show('note', note);
  offer('previous', at.pages.length > 0 && {cursor: at.pages.at(-1), pages: at.pages.slice(0, -1)});
  offer('next', next && {cursor: next, pages: [...at.pages, at.cursor]});
}

async function loadLevels(at) {
  const {readOnly, levels} = await api('log-levels');
  if (at !== place) return;
  byId('set').disabled = readOnly;
  show('table', table(['Logger', 'Level'], Object.entries(levels)));
  show('note', readOnly ? 'This dashboard is read-only.' : 'A change lasts until the process exits.');
}

const showError = error => show('error', error.message);

function load() {
  const at = place;
  const loader = {partition: loadPartition, topic: loadTopic, records: loadRecords, machine: loadMachine, entity: loadHistory, logging: loadLevels}[at.view] ?? loadTable;
  return loader(at).then(() => at === place && show('error'), error => at === place && showError(error));
}

function move(change) {
  place = {...place, ...change};
  load();
}

function navigate() {
  const [name, parameters] = location.hash.slice(1).split('?');
  const view = Object.hasOwn(TITLES, name) ? name : 'partitions';
  const query = Object.fromEntries(new URLSearchParams(parameters));
  document.querySelectorAll('[data-views]').forEach(it => it.hidden = !it.dataset.views.split(' ').includes(view));
  document.querySelectorAll('header nav a').forEach(it => it.setAttribute('aria-current', it.hash.startsWith(`#${view}`) && 'page'));
  document.querySelectorAll('#search input, #lookup input, #inspect input, #filter').forEach(it => it.value = query[it.name] ?? '');
  show('title', view === 'machine' && !query.id ? 'State machines' : `${TITLES[view]} ${query.id ?? ''}`);
  document.body.dataset.view = view;
  showCommands({});
  ['table', 'tabs', 'note', 'error', 'outcome'].forEach(id => show(id));
  ['fold', 'previous', 'next'].forEach(id => offer(id, null));
  move({view, query, from: 0, cursor: null, pages: [], fold: true, declared: null});
  loadRights({group: query.id ?? '', type: query.type ?? ''});
}

async function refresh() {
  if (!document.hidden) await Promise.all([loadStatus(), (place.view in TABLES || place.view === 'partition') && load()]);
  setTimeout(refresh, REFRESH_MS);
}

/** Less often, because the leader reads its log for it. A slow answer does not hold up the status. */
async function refreshMachine() {
  if (!document.hidden && place.view === 'machine') await load();
  setTimeout(refreshMachine, MACHINE_REFRESH_MS);
}

byId('filter').oninput = () => move({from: 0});
byId('search').topic.oninput = byId('search').topic.onfocus = event =>
  api('topics', {filter: event.target.value}).then(page => show('topics', page.rows.map(it => el('option', it.name))), showError);
byId('search').onsubmit = byId('lookup').onsubmit = byId('inspect').onsubmit = event => {
  event.preventDefault();
  history.pushState(null, '', `#${event.target.dataset.views}?${new URLSearchParams([...new FormData(event.target)].filter(([, value]) => value))}`);
  navigate();
};
byId('level').onsubmit = event => {
  event.preventDefault();
  api('log-levels', new FormData(event.target), 'PUT').then(load, showError);
};
addEventListener('keydown', event => {
  if (event.key === '/' && !event.target.matches('input, select')) {
    event.preventDefault();
    byId('filter').focus();
  }
});
addEventListener('hashchange', navigate);
navigate();
refresh();
setTimeout(refreshMachine, MACHINE_REFRESH_MS);
