// Fails the build if a link in a page or in the menu leads to no file or no heading. VitePress itself checks neither headings nor the menu.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export function checkLinks(site) {
  const paths = readdirSync(site, { recursive: true }).filter((path) => path.endsWith('.html'))
  const pages = new Map(paths.map((path) => [`/${path}`, readFileSync(join(site, path), 'utf8')]))
  const dead = new Map() // one page for each dead link, because every page has the links of the menu
  for (const [page, html] of pages) {
    for (const [, link] of html.matchAll(/<a [^>]*?href="([^":]+)"/g)) {
      const url = new URL(link, `file://${page}`)
      const path = decodeURIComponent(url.pathname).replace(/\/$/, '/index.html')
      const anchor = decodeURIComponent(url.hash.slice(1))
      const exists = anchor ? pages.get(path)?.includes(` id="${anchor}"`) : existsSync(join(site, path))
      if (!exists) dead.set(path + url.hash, page)
    }
  }
  if (dead.size > 0) throw new Error(`dead links:\n${Array.from(dead, ([link, page]) => `  ${page}: ${link}`).join('\n')}`)
}
