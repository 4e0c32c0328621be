// Shows the view of one topic: its size, the consumer groups that read it, its partitions with their
// leaders, and its settings.

import {request} from './api.js';
import {link, pill, table} from './components.js';
import {element, render} from './dom.js';
import {formatNumber} from './format.js';
import {loadPagedTable, missingGroupsNotice} from './paged-table.js';
import {TABLES} from './tables.js';
import {isCurrent} from './view.js';

/** Further groups are behind a link, so that they do not push the partitions off the screen. */
const MAX_GROUPS = 5;

export async function loadTopic(view) {
  const {id = ''} = view.query;
  const [topic, groups] = await Promise.all([
    request('topic', {id}),
    request('groups', {topic: id}),
  ]);
  if (!isCurrent(view)) return;
  render('topic-summary', summary(topic), groupList(id, groups));
  render('topic-settings', element('div.bar', element('h2', 'Settings')), settingsTable(topic));
  await loadPagedTable(view, 'partitions', {topic: id, fold: false});
}

function summary(topic) {
  // The title has the name, and the table of settings has the topic's own settings.
  const columns = TABLES.topics.slice(1, -1);
  return [
    element(
      'div.bar',
      element('h2', `Topic ${topic.name}`),
      link('Show records', 'records', {topic: topic.name}),
    ),
    tableOf(columns, [topic]),
  ];
}

function groupList(topic, page) {
  const notice = missingGroupsNotice(page);
  const isEmpty = page.total === 0 && !notice;
  return [
    element('h3', 'Consumer groups, with their lag in this topic'),
    notice && element('p.notice', notice),
    tableOf(TABLES.groups, page.rows.slice(0, MAX_GROUPS)),
    isEmpty && element('p.bar.muted', 'None found'),
    page.total > MAX_GROUPS &&
      element('p.bar', link(`Show all ${formatNumber(page.total)} groups`, 'groups', {topic})),
  ];
}

function tableOf(columns, rows) {
  return table(
    columns.map(it => it.title),
    rows.map(row => columns.map(it => it.cell(row))),
  );
}

function settingsTable({settings}) {
  if (!settings) return element('p.bar.muted', 'The settings need DESCRIBE_CONFIGS on the topic.');
  return table(
    ['Setting', 'Value', 'Source'],
    Object.entries(settings.all).map(([name, value]) => [
      name,
      element('code', value),
      Object.hasOwn(settings.own, name)
        ? pill('INFO', 'set for this topic')
        : element('span.muted', 'default'),
    ]),
  );
}
