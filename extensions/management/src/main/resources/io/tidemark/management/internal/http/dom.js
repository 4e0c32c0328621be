// Elements and texts. Data only ever becomes text nodes, so a record cannot bring markup.

const byId = id => document.getElementById(id);

/** An element: el('p.muted', 'text', child). */
function el(kind, ...children) {
  const [tag, ...classes] = kind.split('.');
  const element = document.createElement(tag);
  element.classList.add(...classes);
  element.append(...children.flat().filter(child => child !== null && child !== false));
  return element;
}

/** Changes only what differs, so that focus, selection and scroll position survive a refresh. */
function patch(parent, children) {
  children.forEach((child, index) => {
    const old = parent.childNodes[index];
    if (!old) {
      parent.append(child);
    } else if (old.nodeName !== child.nodeName) {
      old.replaceWith(child);
    } else if (old.nodeType === Node.TEXT_NODE) {
      if (old.data !== child.data) old.data = child.data;
    } else if (!old.isEqualNode(child)) {
      old.getAttributeNames().filter(name => !child.hasAttribute(name)).forEach(name => old.removeAttribute(name));
      child.getAttributeNames().forEach(name => old.setAttribute(name, child.getAttribute(name)));
      patch(old, [...child.childNodes]);
    }
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}

const show = (id, ...children) => patch(byId(id), [...el('div', ...children).childNodes]);
const link = (text, view, query) => Object.assign(el('a', text), {href: `#${view}?${new URLSearchParams(query)}`});
const pill = (tone, text) => el(`span.pill.${tone}`, text.toLowerCase());

const table = (headings, rows) => rows.length > 0 && el('table',
  el('thead', el('tr', headings.map(heading => el('th', heading)))),
  el('tbody', rows.map(cells => el('tr', cells.map(cell => el('td', cell))))));

const NUMBERS = new Intl.NumberFormat('en');
const DATES = new Intl.DateTimeFormat('sv', {dateStyle: 'short', timeStyle: 'medium'});
const number = value => value < 0 ? '–' : NUMBERS.format(value);
const date = ms => Number.isNaN(new Date(ms).getTime()) ? String(ms) : DATES.format(ms);
const time = ms => date(ms).replace(date(Date.now()).slice(0, 11), '');

/** The value in the largest unit of which it has two. */
function scaled(value, units) {
  const [name, each] = Object.entries(units).findLast(([, each], index) => index === 0 || value >= 2 * each);
  return value < 0 ? '–' : `${number(Number((value / each).toFixed(value < 10 * each ? 1 : 0)))} ${name}`;
}

const duration = ms => scaled(ms, {s: 1e3, min: 60e3, h: 3600e3, days: 86400e3});
const size = bytes => scaled(bytes, {B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40});

/** A button of changes.js. It has no listener of its own, because patch reuses elements. */
function changeButton(text, change, subject) {
  const button = el('button', text);
  Object.assign(button.dataset, {change}, subject);
  return button;
}
