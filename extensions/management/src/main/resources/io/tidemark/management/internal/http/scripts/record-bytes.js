// Writes the bytes of a key, a value or a header as text or in hexadecimal, and reads a key back
// from that notation for a search.
//
// Whatever would be invisible, or would reorder the text around it, is written as a mark such as
// ‹LF› or ‹U+202E›. The character ‹ is itself written as a mark, so no content can imitate one.

import {element} from './dom.js';
import {formatNumber} from './format.js';

/** Further marks get no colour, because an element for each could freeze the browser. */
const MAX_COLOURED_MARKS = 500;
const BLOCK_CHARACTERS = 5000;

/** A longer key is searched by its beginning and its size, because a request's size is limited. */
const MAX_SEARCHED_KEY_BYTES = 1000;

const NAMED_CHARACTERS = {TAB: '\t', LF: '\n', CR: '\r', ESC: '\x1b', SP: ' '};
const CHARACTER_NAMES = new Map(Object.entries(NAMED_CHARACTERS).map(it => it.toReversed()));
const HIDDEN = /^ | $|(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800‹]/gu;
const MARK = /(‹[^›]*›)/;
const CHARACTER_MARK = /‹(TAB|LF|CR|ESC|SP|U\+(?:10|[\dA-F])?[\dA-F]{4}|0x[\da-f]{2})›/;
const TRUNCATION_MARK = /‹… (text of )?(\d[\d,]*) bytes›$/;
const HEX = /^0x(?:[\da-f]{2})*$/i;

/** A byte that is not UTF-8 is decoded to this code point plus its value, which no text has. */
const STRAY_BYTE_BASE = 0xdc00;

/** Adds the bytes to a key, value or header from the API. They may be only its beginning. */
export const withBytes = part => ({...part, bytes: Uint8Array.fromBase64(part.base64)});

/**
 * Creates the element that shows a part's bytes. The notation is 'text', 'hex', or 'auto', which
 * chooses by the part's kind. A record's value has its own word for null, and keeps its lines.
 */
export function bytesElement({kind, size, bytes}, notation, isValue = false) {
  if (kind === 'NULL') return marked(isValue ? '‹tombstone›' : '‹null›');
  if (kind === 'EMPTY') return marked('‹empty›');
  const isHex = notation === 'hex' || (notation === 'auto' && kind === 'BINARY');
  const isTruncated = bytes.length < size;
  const rest = isTruncated ? `‹… ${isHex ? '' : 'text of '}${formatNumber(size)} bytes›` : '';
  if (isHex) return marked(`0x${bytes.toHex()}`, rest);
  const text = decode(bytes, isTruncated).replace(HIDDEN, markOf);
  return marked(isValue ? text.replaceAll('‹LF›', '‹LF›\n') : text, rest);
}

/** Returns the parameters that search for a key, given as plain text or as the page shows it. */
export function keyParameters(shown) {
  if (!shown) return {};
  if (shown === '‹null›') return {keyBytes: 'null'};
  if (shown === '‹empty›') return {keyBytes: '0x'};
  const [truncation = '', ofText, size] = TRUNCATION_MARK.exec(shown) ?? [];
  const content = shown.slice(0, shown.length - truncation.length);
  const bytes =
    !ofText && HEX.test(content) ? Uint8Array.fromHex(content.slice(2)) : encode(content);
  const isPlain = !truncation && !CHARACTER_MARK.test(content);
  return {
    // Text such as 0x2a can be a key too.
    ...(isPlain && bytes.length <= MAX_SEARCHED_KEY_BYTES && {key: shown}),
    keyBytes: `0x${bytes.subarray(0, MAX_SEARCHED_KEY_BYTES).toHex()}`,
    keySize: size?.replaceAll(',', '') ?? bytes.length,
  };
}

function marked(text, lastMark = '') {
  let marksLeft = MAX_COLOURED_MARKS;
  const colour = block =>
    block
      .split(MARK)
      .map((piece, index) => (index % 2 && marksLeft-- > 0 ? element('mark', piece) : piece));
  const blocks = [...blocksOf(text)].map(it => element('span', marksLeft > 0 ? colour(it) : it));
  if (lastMark) blocks.at(-1).append(element('mark', lastMark));
  return element('code', blocks);
}

/**
 * Divides a text into blocks, of which the browser lays out only those in view. As one block, a
 * megabyte can take it half a minute. A block ends with a line if it can, and never inside a mark
 * or a character.
 */
function* blocksOf(text) {
  let at = 0;
  while (text.length - at > BLOCK_CHARACTERS) {
    const longest = text.slice(at, at + BLOCK_CHARACTERS);
    const block =
      longest.slice(0, longest.lastIndexOf('\n') + 1) ||
      longest.replace(/‹[^›]*$|[\ud800-\udbff]$/, '');
    yield block;
    at += block.length;
  }
  yield text.slice(at);
}

function markOf(character) {
  const code = character.codePointAt(0);
  const strayByte = code - STRAY_BYTE_BASE;
  if (strayByte >= 0x80 && strayByte <= 0xff) return `‹0x${strayByte.toString(16)}›`;
  const number = `U+${code.toString(16).toUpperCase().padStart(4, '0')}`;
  return `‹${CHARACTER_NAMES.get(character) ?? number}›`;
}

/** Decodes UTF-8 without losing a byte, except those of a character that truncation has split. */
function decode(bytes, isTruncated) {
  try {
    const strict = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});
    return strict.decode(bytes, {stream: isTruncated});
  } catch {
    return decodeWithStrayBytes(bytes);
  }
}

function decodeWithStrayBytes(bytes) {
  const lenient = new TextDecoder('utf-8', {ignoreBOM: true});
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at];
    const length = [0xc0, 0xe0, 0xf0].filter(it => first >= it).length + 1;
    const character =
      first < 0x80 ? String.fromCharCode(first) : lenient.decode(bytes.subarray(at, at + length));
    const isValid = !character.includes('\ufffd');
    text += isValid ? character : String.fromCharCode(STRAY_BYTE_BASE + first);
    at += isValid ? length : 1;
  }
  return text;
}

function encode(shown) {
  const utf8 = text => [...new TextEncoder().encode(text)];
  const bytesOfMark = name => {
    if (name.startsWith('0x')) return [Number(name)];
    return utf8(NAMED_CHARACTERS[name] ?? String.fromCodePoint(Number.parseInt(name.slice(2), 16)));
  };
  const pieces = shown.split(CHARACTER_MARK);
  return Uint8Array.from(pieces.flatMap((it, index) => (index % 2 ? bytesOfMark(it) : utf8(it))));
}
