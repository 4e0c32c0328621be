// Lists the dashboard's views, with their titles and the functions that load them.

import {request} from './api.js';
import {table} from './components.js';
import {byId, element, render} from './dom.js';
import {loadEntity} from './entity.js';
import {loadMachine} from './machine.js';
import {loadPagedTable} from './paged-table.js';
import {loadPartition} from './partition.js';
import {loadRecords} from './records.js';
import {loadTopic} from './topic.js';
import {isCurrent} from './view.js';

/** The views by their names in the URL. `title` receives the URL's query. */
export const VIEWS = {
  partitions: {title: () => 'Partitions', load: loadPagedTable, refreshesWithStatus: true},
  partition: {title: () => 'Partition', load: loadPartition, refreshesWithStatus: true},
  topics: {title: () => 'Topics', load: loadPagedTable, refreshesWithStatus: true},
  topic: {title: () => 'Partitions', load: loadTopic, refreshesWithStatus: true},
  groups: {
    title: ({topic}) => (topic ? `Consumer groups of topic ${topic}` : 'Consumer groups'),
    load: loadPagedTable,
    refreshesWithStatus: true,
  },
  group: {title: ({id = ''}) => `Group ${id}`, load: loadPagedTable, refreshesWithStatus: true},
  records: {title: () => 'Records', load: view => loadRecords(view.query, () => isCurrent(view))},
  machine: {title: ({id}) => (id ? `State machine ${id}` : 'State machines'), load: loadMachine},
  entity: {title: () => 'History', load: loadEntity},
  logging: {title: () => 'Log levels of this node', load: loadLogLevels},
};

async function loadLogLevels(view) {
  const {readOnly, levels} = await request('log-levels');
  if (!isCurrent(view)) return;
  byId('set').disabled = readOnly;
  const rows = Object.entries(levels).map(([name, level]) => [element('span.name', name), level]);
  render('table', table(['Logger', 'Level'], rows));
  render(
    'note',
    readOnly ? 'This dashboard is read-only.' : 'A change lasts until the process exits.',
  );
}
