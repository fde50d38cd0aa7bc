// The configuration of `make site`, which builds the manual as a static site from the copy that copy.mjs makes.
import { checkLinks } from './deadlinks.mjs'
import { markdown } from './markdown.mjs'
import { menu } from './menu.mjs'

export default {
  title: 'spokedns',
  description: 'Publish the names of Kubernetes clusters in DNS, with the address that each audience can reach.',
  srcDir: '..',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown,
  buildEnd: (site) => checkLinks(site.outDir),
  themeConfig: {
    nav: [{ text: 'Contents', link: '/docs/README' }],
    search: { provider: 'local' },
    outline: 'deep',
    sidebar: menu(),
  },
}
