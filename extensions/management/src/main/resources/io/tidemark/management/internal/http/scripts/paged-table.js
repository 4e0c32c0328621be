// Shows a table that the server filters, sorts and paginates, so that the filter and the order apply
// to the rows of all pages. The view's query holds these choices under the API's names.

import {request} from './api.js';
import {table} from './components.js';
import {element, render} from './dom.js';
import {formatNumber} from './format.js';
import {TABLES} from './tables.js';
import {currentView, isCurrent, markAsOld, setButton, updateQuery} from './view.js';

/** Loads and shows one page of the table with this name. */
export async function loadPagedTable(view, name = view.name, parameters = {}) {
  const isFiltered = Boolean(view.query.filter?.trim());
  const fold = !(isFiltered || view.query.internal);
  const page = await request(name, {...view.query, fold, ...parameters});
  if (!isCurrent(view)) return;
  const {total, from, pageRows, foldable, rows} = page;
  if (rows.length === 0 && from > 0) {
    // The table has shrunk, so go to its last page.
    updateQuery({from: Math.max(0, Math.ceil(total / pageRows) - 1) * pageRows});
    return;
  }
  const columns = TABLES[name];
  render(
    'table',
    table(
      columns.map(it => heading(it, view.query)),
      rows.map(row => columns.map(it => it.cell(row))),
    ),
  );
  markAsOld(page.stale);
  render('notice', name.startsWith('group') && missingGroupsNotice(page));
  const isAllHidden = total === 0 && foldable > 0;
  const emptyNote = isAllHidden ? `All ${name} are internal, and hidden` : 'None found';
  const rowRange = `${formatNumber(from + 1)} to ${formatNumber(from + rows.length)}`;
  render('note', rows.length ? `${rowRange} of ${formatNumber(total)}` : emptyNote);

  const canFold = foldable > 0 && !isFiltered && parameters.fold !== false;
  render('fold', `${fold ? 'Show' : 'Hide'} ${formatNumber(foldable)} internal`);
  setButton('fold', canFold && (() => updateQuery({internal: fold && 'shown', from: 0})));
  setButton('previous', from > 0 && (() => updateQuery({from: Math.max(0, from - pageRows)})));
  setButton('next', from + pageRows < total && (() => updateQuery({from: from + pageRows})));
}

/** Returns a sentence if a page of groups may be incomplete, or else false. */
export function missingGroupsNotice({unavailableCoordinators}) {
  return (
    unavailableCoordinators > 0 &&
    'Partial: not all group coordinators answer, so groups may be missing, and their lag is unknown.'
  );
}

/**
 * Handles a click on a heading. The first click sorts by that column, the second reverses the order,
 * and the third returns to the table's own order, which has the worst rows first.
 */
export function sortByHeading({target}) {
  const {sort, firstOrder} = target.dataset;
  if (!sort) return;
  const {query} = currentView();
  if (query.sort !== sort) {
    updateQuery({sort, order: firstOrder, from: 0});
  } else if (orderOf(query) === firstOrder) {
    updateQuery({order: firstOrder === 'ascending' ? 'descending' : 'ascending', from: 0});
  } else {
    updateQuery({sort: null, order: null, from: 0});
  }
}

const orderOf = query => query.order ?? 'ascending';

function heading({title, sort, firstOrder = 'ascending'}, query) {
  if (!sort) return title;
  const button = element('button', title);
  Object.assign(button.dataset, {sort, firstOrder});
  const cell = element('th', button);
  if (query.sort === sort) cell.setAttribute('aria-sort', orderOf(query));
  return cell;
}
