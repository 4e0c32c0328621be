// Builds the table of records.

import {table} from './components.js';
import {element} from './dom.js';
import {formatDateTime, formatNumber} from './format.js';
import {bytesElement} from './record-bytes.js';

export function recordTable(records) {
  return table(
    ['Partition', 'Offset', 'Time', 'Key', 'Value and headers'],
    records.map(it => [
      it.partition,
      formatNumber(it.offset),
      element('time', formatDateTime(it.timeMs)),
      bytesElement(it.key),
      [bytesElement(it.value), ...it.headers.map(header => element('code.muted', header))],
    ]),
  );
}
