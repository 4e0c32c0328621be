// Collects the pages of a search in a topic. One request covers a limited number of partitions for
// a limited time, so a page can take many requests, whose results are merged here by time.

import {request} from './api.js';
import {keyParameters} from './record-bytes.js';

const MAX_REQUESTS_PER_STEP = 30;
const RECORDS_PER_PAGE = 50;

/** The records in one direction from a search's start, divided into pages. */
class Direction {
  /** For each group of partitions, the records that are on no page yet, and the next cursor. */
  groups = [];
  pages = [];

  get hasUnread() {
    return this.groups.some(group => group.records.length > 0 || group.cursor);
  }

  /** Moves the next record in time to the page. Returns false if no group has a record. */
  takeNext(page, newestFirst) {
    const sign = newestFirst ? -1 : 1;
    const [first] = this.groups
      .filter(group => group.records.length > 0)
      .map(group => ({group, record: group.records[0]}))
      .sort(
        ({record: a}, {record: b}) => sign * (a.timeMs - b.timeMs || a.partition - b.partition),
      );
    if (first) page.push(first.group.records.shift());
    return Boolean(first);
  }
}

/**
 * A search and the pages that it has read. They are numbered from 0, and the pages before the
 * search's start, such as those below its offset, have negative numbers.
 */
export class RecordSearch {
  /** The reason for each partition that could not be read. */
  unavailable = new Map();
  newestFirst = false;

  #parameters;
  #isByKey;
  #unopenedPartitions;
  #ahead = new Direction();
  #behind = new Direction();

  constructor({topic, partition = '', offset = '', time, key}) {
    const date = new Date(time);
    // The node explains what is wrong with a time that somebody has edited in the URL.
    const isoTime = Number.isNaN(date.getTime()) ? (time ?? '') : date.toISOString();
    this.#parameters = {topic, offset, time: isoTime, ...keyParameters(key)};
    this.#isByKey = Boolean(key);
    this.#unopenedPartitions = partition;
  }

  /** Returns the records that the page has so far, in the search's order. */
  records(number) {
    const {direction, index} = this.#locate(number);
    const page = direction.pages[index] ?? [];
    return number < 0 ? page.toReversed() : page;
  }

  /** Returns whether the page has records, or may get some. */
  hasPage(number) {
    const {direction, index} = this.#locate(number);
    const followsFullPage = index === 0 || direction.pages[index - 1]?.length === RECORDS_PER_PAGE;
    return this.records(number).length > 0 || (followsFullPage && direction.hasUnread);
  }

  /** Returns whether the page has room for records that are still unread. */
  isIncomplete(number) {
    const hasUnread = this.#unopenedPartitions !== null || this.#locate(number).direction.hasUnread;
    return hasUnread && this.records(number).length < RECORDS_PER_PAGE;
  }

  /**
   * Reads until the page is complete or the limit of requests is reached. After each request it
   * calls `proceed`, and stops if that returns false. It can be called again after a failure.
   */
  async fill(number, proceed) {
    while (this.#unopenedPartitions !== null) {
      const {records, newestFirst, next, previous, morePartitions} = await this.#request({
        partitions: this.#unopenedPartitions,
      });
      this.#ahead.groups.push({records, cursor: next});
      this.#behind.groups.push({records: [], cursor: previous});
      this.newestFirst = newestFirst;
      this.#unopenedPartitions = morePartitions;
      if (!proceed()) return;
    }
    const {direction, index} = this.#locate(number);
    direction.pages[index] ??= [];
    const page = direction.pages[index];
    const newestFirst = number < 0 ? !this.newestFirst : this.newestFirst;
    let requestCount = 0;
    while (this.isIncomplete(number)) {
      const drained = direction.groups.find(group => group.records.length === 0 && group.cursor);
      // A search by key shows its findings at once, because most partitions never have the key.
      if ((!drained || this.#isByKey) && direction.takeNext(page, newestFirst)) continue;
      if (requestCount++ === MAX_REQUESTS_PER_STEP || !proceed()) return;
      const {records, next} = await this.#request({cursor: drained.cursor});
      Object.assign(drained, {records, cursor: next});
    }
  }

  #locate(number) {
    return number < 0
      ? {direction: this.#behind, index: -number - 1}
      : {direction: this.#ahead, index: number};
  }

  async #request(position) {
    const response = await request('records', {...this.#parameters, ...position});
    for (const {partition, reason} of response.unavailable) this.unavailable.set(partition, reason);
    return response;
  }
}
