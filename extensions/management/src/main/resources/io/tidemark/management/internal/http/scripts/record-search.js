// Collects a page of records from the partitions of a topic.

import {request} from './api.js';

const MAX_REQUESTS_PER_SEARCH = 30;
const RECORDS_PER_PAGE = 50;

/** Searches one partition after another, until the page is full or the request limit is reached. */
export async function searchRecords(query, start, isCurrent) {
  const time = query.time ? new Date(query.time).toISOString() : '';
  const records = [];
  let cursor = start ?? {partition: Number(query.partition ?? 0)};
  for (let count = 0; count < MAX_REQUESTS_PER_SEARCH; count++) {
    if (!cursor || records.length >= RECORDS_PER_PAGE || !isCurrent()) break;
    const response = await request('records', {...query, time, ...cursor});
    records.push(...response.records);
    if (response.next < response.end) {
      cursor = {...cursor, offset: response.next};
    } else if (!query.partition && cursor.partition + 1 < response.partitions) {
      cursor = {partition: cursor.partition + 1};
    } else {
      cursor = null;
    }
  }
  return {records, cursor};
}
