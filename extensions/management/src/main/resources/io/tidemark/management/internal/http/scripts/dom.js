// Creates and updates DOM elements. Strings always become text nodes and are never parsed as HTML,
// so untrusted data, such as a record's value, cannot inject markup.

export const byId = id => document.getElementById(id);

/**
 * Creates an HTML element from a tag with optional classes, as in `element('p.muted', 'text')`.
 * Arrays of children are flattened. Null and false are skipped, which allows `condition && child`.
 */
export function element(tagAndClasses, ...children) {
  const [tag, ...classes] = tagAndClasses.split('.');
  const created = document.createElement(tag);
  created.classList.add(...classes);
  created.append(...children.flat().filter(child => child !== null && child !== false));
  return created;
}

/** Creates an SVG element. Arrays of children are flattened, and falsy children are skipped. */
export function svgElement(tag, attributes, ...children) {
  const created = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value);
  created.append(...children.flat(2).filter(Boolean));
  return created;
}

/**
 * Sets the content of the element with this ID. It changes only the nodes that differ, so that the
 * focus, the selection and the scroll position survive a refresh.
 */
export function render(id, ...children) {
  patchChildren(byId(id), [...element('div', ...children).childNodes]);
}

function patchChildren(parent, children) {
  children.forEach((child, index) => {
    const existing = parent.childNodes[index];
    if (!existing) {
      parent.append(child);
    } else if (existing.nodeName !== child.nodeName) {
      existing.replaceWith(child);
    } else if (existing.nodeType === Node.TEXT_NODE) {
      if (existing.data !== child.data) existing.data = child.data;
    } else if (!existing.isEqualNode(child)) {
      patchAttributes(existing, child);
      patchChildren(existing, [...child.childNodes]);
    }
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}

function patchAttributes(existing, wanted) {
  for (const name of existing.getAttributeNames()) {
    if (!wanted.hasAttribute(name)) existing.removeAttribute(name);
  }
  for (const name of wanted.getAttributeNames()) {
    existing.setAttribute(name, wanted.getAttribute(name));
  }
}
