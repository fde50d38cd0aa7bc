// Draws diagrams with Mermaid. Its prebuilt script is a file of the site, which only pages with a diagram load.
import scriptURL from 'mermaid/dist/mermaid.min.js?url'

let loading
let drawn = 0

function load() {
  loading ??= new Promise((onload, onerror) => {
    document.head.append(Object.assign(document.createElement('script'), { src: scriptURL, onload, onerror }))
  })
  return loading
}

// draw returns a diagram as SVG.
export async function draw(source, isDark) {
  await Promise.all([load(), document.fonts.ready])
  window.mermaid.initialize({ startOnLoad: false, suppressErrorRendering: true, theme: isDark ? 'dark' : 'neutral' })
  return (await window.mermaid.render(`diagram-${drawn++}`, source)).svg
}
