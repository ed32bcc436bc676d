// Lists that are read in pages: the address holds the filter and the cursor `after`.

import { el, field, form } from './dom.js';

/** Appends the parameters that have a value. */
export function withQuery(path, parameters) {
  const query = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)));
  return query ? `${path}?${query}` : path;
}

/** Links to the first page and to the next one, where there is such a page. */
export function pageLinks(address, { after, ...filter }, next) {
  return (after || next) && el('p.row.pages',
    after && el('a', { href: withQuery(address, filter) }, 'First page'),
    next && el('a', { href: withQuery(address, { ...filter, after: next }) }, 'Next page'));
}

/** Makes a form that shows the first page of the names with a prefix. */
export function prefixFilter(label, address, filter) {
  function find({ prefix }) {
    location.hash = withQuery(address, { ...filter, prefix, after: '' });
  }
  return form('Find', find, field(label, { name: 'prefix', value: filter.prefix, autocomplete: 'off' }));
}
