// The site's menu, from the table of contents: each "## Section" of docs/README.md is a group, with the links of its list as entries.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const openSections = 3
const alertsPage = '/docs/runbooks/README'

function entry(title, path) {
  const item = { text: title.replaceAll('`', ''), link: join('/docs', path).replace(/\.md(#|$)/, '$1').replace(/^\/index$/, '/') }
  if (item.link !== alertsPage) return item
  const alerts = readdirSync('docs/runbooks').filter((file) => file !== 'README.md').sort()
  const runbooks = alerts.map((file) => entry(file.replace(/^Spokedns|\.md$/g, ''), `runbooks/${file}`))
  return { ...item, collapsed: true, items: runbooks }
}

function entries(section) {
  const items = []
  for (const [, indent, title, path] of section.matchAll(/^( *)- \[([^\]]+)\]\(([^):]+)\)/gm)) {
    const siblings = indent ? (items.at(-1).items ??= []) : items
    siblings.push(entry(title, path))
  }
  return items
}

export function menu() {
  const sections = readFileSync('docs/README.md', 'utf8').split(/^## /m).slice(1)
  const groups = sections.map((section) => ({ text: section.split('\n')[0], items: entries(section) })).filter(({ items }) => items.length)
  if (groups.length === 0) throw new Error('docs/README.md must have "## Section" headings with lists of links')
  return groups.map((group, i) => ({ ...group, collapsed: i >= openSections }))
}
