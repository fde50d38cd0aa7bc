// Renders the pages as GitHub does, and adds what the theme needs for code, diagrams and tables.
import { bundledLanguages } from 'shiki'

const githubAnchor = (heading) => heading.trim().toLowerCase().replace(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-')

// wrapRule replaces a rule of the renderer. The new rule gets the token, and a function that runs the former rule.
function wrapRule(md, name, rule) {
  const former = md.renderer.rules[name] ?? ((tokens, i, options, env, self) => self.renderToken(tokens, i, options))
  md.renderer.rules[name] = (tokens, i, ...rest) => rule(tokens[i], () => former(tokens, i, ...rest))
}

// Braces are text, as in {{namespace}}, and not expressions of Vue.
function plainBraces(md) {
  const render = md.render.bind(md)
  md.render = (...page) => render(...page).replaceAll('{{', '&#123;&#123;')
}

// VitePress would convert the anchor of a link to its own form.
function unchangedAnchors(md) {
  wrapRule(md, 'link_open', (token, render) => {
    const anchor = token.attrGet('href').split('#')[1]
    return render().replace(/(href="[^"#]*#)[^"]*/, (_, start) => start + md.utils.escapeHtml(anchor))
  })
}

// The words after the language are explained in release/manual/block.go.
function codeBlocks(md) {
  wrapRule(md, 'fence', (token, render) => {
    const [language, directive, name] = token.info.trim().split(/\s+/)
    if (language === 'mermaid') return `<Diagram source="${encodeURIComponent(token.content)}" />\n`
    token.info = Object.hasOwn(bundledLanguages, language) ? language : 'text'
    if (!['file', 'save', 'add'].includes(directive)) return render()
    const caption = directive === 'add' ? `Add to ${name}` : name
    return `<figure class="file"><figcaption>${md.utils.escapeHtml(caption)}</figcaption>${render()}</figure>\n`
  })
}

// Long names such as views[].rules[].match may break after a separator, so that tables fit the page.
function breakableNames(md) {
  const maxUnbroken = 28
  wrapRule(md, 'code_inline', (token, render) => {
    if (token.content.length <= maxUnbroken) return render()
    return `<code>${md.utils.escapeHtml(token.content).replace(/[._/,=](?=\w)/g, '$&<wbr>')}</code>`
  })
}

// Each cell gets the heading of its column, which narrow screens show above the cell.
function labelledCells(md) {
  md.core.ruler.push('labelled_cells', ({ tokens }) => {
    let headings, column
    tokens.forEach((token, i) => {
      if (token.type === 'table_open') headings = []
      if (token.type === 'tr_open') column = 0
      if (token.type === 'th_open') headings.push(tokens[i + 1].children.map((child) => child.content).join(''))
      if (token.type === 'td_open') token.attrSet('data-label', headings[column++])
    })
  })
}

export const markdown = {
  anchor: { slugify: githubAnchor },
  attrs: { disable: true }, // it would remove {…} at the end of a paragraph or cell
  config: (md) => md.use(plainBraces).use(unchangedAnchors).use(codeBlocks).use(breakableNames).use(labelledCells),
}
