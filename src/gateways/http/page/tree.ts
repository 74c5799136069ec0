/**
 * A minimal virtual DOM. Content is described as a tree, and only the elements that differ are
 * updated, so that focus and selection stay. All text becomes text nodes or attributes, never
 * markup.
 */

type Attribute = string | number | boolean | undefined;

export interface Tree {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, Attribute>>;
  readonly children: readonly Child[];
  readonly onClick: (() => void) | undefined;
}

/** A child is a tree, a text, or an existing DOM element that is inserted unchanged. */
export type Child = Tree | string | Element;

const SVG = 'http://www.w3.org/2000/svg';
const SVG_TAGS = ['svg', 'path', 'line'];

export function h(
  tag: string,
  attributes: Readonly<Record<string, Attribute>> = {},
  ...children: readonly Child[]
): Tree {
  return { tag, attributes, children, onClick: undefined };
}

export function button(
  text: string,
  onClick: () => void,
  attributes: Readonly<Record<string, Attribute>> = {},
): Tree {
  return {
    tag: 'button',
    attributes: { type: 'button', ...attributes },
    children: [text],
    onClick,
  };
}

/** Makes the content of `parent` equal to `children`. */
export function draw(parent: Element, ...children: readonly Child[]): void {
  children.forEach((child, i) => {
    const present = parent.childNodes[i];
    const node = nodeFor(child, present);
    if (present === undefined) parent.append(node);
    else if (node !== present) present.replaceWith(node);
  });
  while (parent.childNodes.length > children.length) parent.lastChild!.remove();
}

function nodeFor(child: Child, present: ChildNode | undefined): Node {
  if (typeof child === 'string') {
    if (!(present instanceof Text)) return document.createTextNode(child);
    if (present.data !== child) present.data = child;
    return present;
  }
  if (child instanceof Element) return child;
  // Reuse only elements created here (`drawn`), never a DOM element that a caller passed in.
  const isSame =
    present instanceof Element && drawn.has(present) && present.localName === child.tag;
  const element = isSame ? present : created(child.tag);
  setAttributes(element, child.attributes);
  onClicks.set(element, child.onClick);
  draw(element, ...child.children);
  return element;
}

const drawn = new WeakSet<Element>();
const onClicks = new WeakMap<Element, Tree['onClick']>();

function created(tag: string): Element {
  const element = SVG_TAGS.includes(tag)
    ? document.createElementNS(SVG, tag)
    : document.createElement(tag);
  drawn.add(element);
  if (tag === 'button') {
    element.addEventListener('click', () => onClicks.get(element)?.());
  }
  return element;
}

function setAttributes(element: Element, attributes: Readonly<Record<string, Attribute>>): void {
  for (const name of element.getAttributeNames()) {
    const value = attributes[name];
    if ((value === undefined || value === false) && name !== 'style') element.removeAttribute(name);
  }
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === false) continue;
    const text = value === true ? '' : String(value);
    // The page's content security policy forbids style attributes, but not styles set by script.
    if (name === 'style') (element as HTMLElement).style.cssText = text;
    else if (element.getAttribute(name) !== text) element.setAttribute(name, text);
  }
}

/** @throws Error if the element is missing, which is a bug: page and script are built together */
export function find(id: string): HTMLElement {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no element #${id}`);
  return element;
}

/** @throws Error when the page lacks the element, or it has another type */
export function findAs<T extends HTMLElement>(kind: new () => T, id: string): T {
  const element = find(id);
  if (!(element instanceof kind)) throw new Error(`#${id} is no ${kind.name}`);
  return element;
}
