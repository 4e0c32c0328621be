// Builds the list of records, and the view of one record, whose long parts are loaded on demand.

import {ApiError, apiUrl} from './api.js';
import {link} from './components.js';
import {element} from './dom.js';
import {formatDateTime, formatNumber, formatSize} from './format.js';
import {bytesElement, withBytes} from './record-bytes.js';

/** How many more bytes each click shows. One click is enough for a topic's default size limit. */
const BYTES_PER_STEP = 2 ** 20 + 2 ** 16;
const DOWNLOAD_TIMEOUT_MS = 60_000;

/** Builds the list. Each record links to its own view, which keeps the query for the way back. */
export function recordList(records, query, notation) {
  const item = ({partition, offset, timeMs, key, value, headers, headerCount}) => {
    const open = text => link(text, 'records', {...query, open: `${partition}-${offset}`});
    const valueWithBytes = withBytes(value);
    const omitted = headerCount - headers.length;
    return element(
      'li',
      element(
        'div.position',
        open(`Partition ${partition}, offset ${formatNumber(offset)}`),
        element('time', formatDateTime(timeMs)),
      ),
      element('div.key', caption('Key', key), bytesElement(withBytes(key), notation)),
      element(
        'div.value',
        element(
          'div.caption',
          caption('Value', value),
          valueWithBytes.bytes.length < value.size && open('Open the whole value'),
        ),
        bytesElement(valueWithBytes, notation, true),
        headers.map(it => headerLine(it, part => bytesElement(withBytes(part), notation))),
        omitted > 0 && element('small', open(`Open all ${formatNumber(headerCount)} headers`)),
      ),
    );
  };
  return element('ol.record-list', records.map(item));
}

/**
 * Builds the view of one record. What "Show more" has loaded is kept in the record's parts, so
 * that it stays when the view is built again in another notation.
 */
export function recordDetails(topic, record, notation, showError) {
  const {partition, offset, timeMs, key, value, headers} = record;
  const urlOf = part =>
    apiUrl('record-bytes', new URLSearchParams({topic, partition, offset, part}));
  const content = (part, name) => expandable(part, urlOf(name), {notation, name, showError});
  const section = (title, part, name) =>
    element(
      `div.${name}`,
      element('div.caption', caption(title, part), part.kind !== 'NULL' && download(urlOf(name))),
      content(part, name),
    );
  return element(
    'div.record',
    element(
      'div.position',
      element('b', `Partition ${partition}, offset ${formatNumber(offset)}`),
      element('time', `${formatDateTime(timeMs)} (timestamp ${timeMs})`),
    ),
    section('Key', key, 'key'),
    section('Value', value, 'value'),
    element(
      'div.headers',
      element('small', `Headers: ${formatNumber(headers.length)}`),
      headers.map((header, index) =>
        headerLine(header, (part, name) => content(part, `header-${index}-${name}`)),
      ),
    ),
  );
}

/** Names a part's kind and size, which tells binary content from text that looks hexadecimal. */
function caption(title, {kind, size}) {
  const bytes = `${formatNumber(size)} ${size === 1 ? 'byte' : 'bytes'}`;
  return element('small', size > 0 ? `${title}: ${kind.toLowerCase()}, ${bytes}` : title);
}

function headerLine({name, value}, show) {
  return element(
    'div.header',
    element('div.name', show(name, 'name')),
    element('div', show(value, 'value')),
    value.kind === 'BINARY' && element('small', 'binary'),
  );
}

function download(url) {
  return Object.assign(element('a', 'Download'), {href: url, download: ''});
}

/** Shows a part, with a button that shows more of it as long as it is truncated. */
function expandable(part, url, {notation, name, showError}) {
  const container = element('div');
  const showMore = async ({target: button}) => {
    button.disabled = true;
    try {
      part.whole ??= await fetchBytes(url);
      part.bytes = part.whole.subarray(0, part.bytes.length + BYTES_PER_STEP);
      showError(null);
      draw();
    } catch (error) {
      button.disabled = false;
      showError(error);
    }
  };
  const draw = () => {
    part.bytes ??= withBytes(part).bytes;
    container.replaceChildren(bytesElement(part, notation, name === 'value'));
    const missing = part.size - part.bytes.length;
    if (missing === 0) return;
    const text = missing > BYTES_PER_STEP ? `Show ${formatSize(BYTES_PER_STEP)} more` : 'Show all';
    const button = Object.assign(element('button.more', text), {onclick: showMore});
    container.append(element('div.caption', button, name.startsWith('header') && download(url)));
  };
  draw();
  return container;
}

async function fetchBytes(url) {
  const lost = () => {
    throw new ApiError('The node has not sent the rest of the record. Try again.');
  };
  const response = await fetch(url, {signal: AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS)}).catch(lost);
  if (response.ok) return response.bytes().catch(lost);
  throw new ApiError((await response.json().catch(lost)).error, response.status);
}
