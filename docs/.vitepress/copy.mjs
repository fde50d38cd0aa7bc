// Copies the manual from the checkout to the directory in which VitePress builds it: node docs/.vitepress/copy.mjs DIRECTORY
// A link to a file or folder that is not a page, such as an example, gets a page below files/ that shows the content.
// The pages for contributors stay in the checkout, so a link to one of them becomes its path.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, extname, join, relative } from 'node:path'

const target = process.argv[2]
const maxShownFiles = 30 // the page of a larger folder only lists the names

const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { encoding: 'utf8' })
  .split('\0').filter(existsSync)
const isForContributors = (file) => /^(CONTRIBUTING\.md$|docs\/(design|contributing)\/)/.test(file)
const pages = files.filter((file) => /^(docs\/.+|charts\/[^/]+\/[^/]+|[^/]+)\.md$/.test(file) && !isForContributors(file))
const isImage = (file) => /\.(png|svg)$/.test(file)
const onSite = (page) => (page === 'README.md' ? 'index.md' : page)

function write(path, text) {
  mkdirSync(dirname(join(target, path)), { recursive: true })
  writeFileSync(join(target, path), text)
}

// The fence is longer than any in the file.
const fenced = (language, text) => `~~~~~~~~${language}\n${text.trimEnd()}\n~~~~~~~~\n`
const content = (file) => fenced(extname(file).slice(1) || 'text', readFileSync(file, 'utf8'))

// writeFilePage writes the page for a file or folder, and returns its path. It returns undefined if the checkout has neither.
function writeFilePage(path) {
  const below = files.filter((file) => file.startsWith(`${path}/`))
  let body
  if (files.includes(path)) {
    body = content(path)
  } else if (below.length > maxShownFiles) {
    body = fenced('text', below.join('\n'))
  } else if (below.length > 0) {
    const show = (file) => (isImage(file) ? `![${file}](../${file})\n` : content(file))
    body = below.map((file) => `## \`${relative(path, file)}\`\n\n${show(file)}`).join('\n')
  } else {
    return undefined
  }
  const page = `files/${path.replaceAll(/\W/g, '-')}.md`
  write(page, `---\nsearch: false\nprev: false\nnext: false\n---\n\n# \`${path}\`\n\n${body}`)
  return page
}

// siteLink returns a link of a page as the site needs it. A dead link stays as it is, so that the build reports it.
function siteLink(page, link) {
  const [name, anchor] = link.split('#')
  const path = join(dirname(page), name).replace(/\/$/, '')
  if (name === '' || isImage(path)) return link
  const linkedPage = [path, join(path, 'README.md')].find((candidate) => pages.includes(candidate))
  if (linkedPage) return relative(dirname(page), onSite(linkedPage)) + (anchor ? `#${anchor}` : '')
  const filePage = writeFilePage(path)
  return filePage ? relative(dirname(page), filePage) : link
}

// siteText returns the Markdown of a link on the site.
function siteText(page, text, link) {
  const path = join(dirname(page), link.split('#')[0])
  return isForContributors(path) && files.includes(path) ? `${text} (\`${path}\` in the checkout)` : `[${text}](${siteLink(page, link)})`
}

// Code blocks match, too, so that their text is skipped. A link with a colon leads to another site.
const codeOrLink = /^ *```[^]*?^ *```$|\[((?:[^[\]]|\[\])*)\]\(([^):\s]+)\)/gm
for (const page of pages) {
  write(onSite(page), readFileSync(page, 'utf8').replace(codeOrLink, (code, text, link) => (link ? siteText(page, text, link) : code)))
}
for (const file of files.filter((file) => file.startsWith('docs/.vitepress/') || (file.startsWith('docs/') && isImage(file)))) {
  cpSync(file, join(target, file))
}
cpSync('docs/.vitepress/package.json', join(target, 'package.json'))
