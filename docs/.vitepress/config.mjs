// `make site`: the manual as a static site. The tables in the README are the menu.
import { readFileSync } from 'node:fs'

const sections = readFileSync('README.md', 'utf8').split('\n## ')
const group = (title) => {
  const links = sections.find((section) => section.startsWith(`${title}\n`)).matchAll(/\[([^\]]+)\]\(([^)]+)\.md\)/g)
  return { text: title, items: Array.from(links, ([, text, page]) => ({ text, link: `/${page}` })) }
}

// Braces are text here, as in {{namespace}}, and no expressions of the generator.
const plain = (md) => {
  const render = md.render.bind(md)
  md.render = (...page) => render(...page).replaceAll('{{', '&#123;&#123;')
}

export default {
  title: 'spokedns',
  srcDir: '..',
  rewrites: { 'README.md': 'index.md' },
  markdown: { config: plain },
  ignoreDeadLinks: true, // the tests follow them
  themeConfig: {
    search: { provider: 'local' },
    outline: 'deep',
    sidebar: ['Guides', 'Reference'].map(group),
  },
}
