/**
 * The stylesheet of the server-rendered pages (`/docs`, `/problems`, the manual, public folders). It uses the colours
 * of the console (`console/style/base.css`).
 */
export const pageStyle = `
:root {
  color-scheme: light dark;
  --paper: light-dark(#f6f5f1, #14181a);
  --sheet: light-dark(#fdfdfb, #1a1f21);
  --ink: light-dark(#1b2225, #e3e7e5);
  --dim: light-dark(#566066, #98a4a6);
  --line: light-dark(#dddad1, #2b3235);
  --line-strong: light-dark(#8d9492, #6a7577);
  --accent: light-dark(#0b6c67, #56bfb5);
  --mono: "IBM Plex Mono", ui-monospace, monospace;
  font: 15px / 24px "IBM Plex Sans Variable", system-ui, sans-serif;
  background: var(--paper);
  color: var(--ink);
  scroll-padding-top: 16px;
  -webkit-text-size-adjust: 100%;
}
*, ::before, ::after { box-sizing: border-box; margin: 0; }
a { color: inherit; text-decoration-color: var(--line-strong); text-underline-offset: 3px; }
a:hover { color: var(--accent); }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; }
code, pre { font: 13px / 20px var(--mono); }
code { overflow-wrap: anywhere; }
pre { margin: 12px 0; padding: 12px 16px; overflow-x: auto; border: 1px solid var(--line); background: var(--sheet); }
h1 { font-size: 28px; font-weight: 500; line-height: 36px; letter-spacing: -0.01em; text-wrap: balance; }
p, ul { margin-top: 12px; }
ul { padding-left: 20px; }

header { display: flex; align-items: center; gap: 8px 32px; min-height: 48px; padding: 0 24px; border-bottom: 1px solid var(--line); }
header a { text-decoration: none; }
header nav { display: flex; gap: 20px; }
.brand { display: flex; align-items: center; gap: 8px; font-weight: 600; }
.brand svg { color: var(--accent); }
.words { max-width: 760px; margin: 0 auto; padding: 40px 24px 64px; }

table { width: 100%; margin-top: 12px; border-collapse: collapse; }
th, td { padding: 6px 16px 6px 0; border-bottom: 1px solid var(--line); font-weight: 400; text-align: left; vertical-align: top; }
thead th { padding-block: 2px; border-color: var(--line-strong); color: var(--dim); font-size: 13px; }

.folder h1 { font-size: 22px; line-height: 32px; overflow-wrap: anywhere; text-wrap: wrap; }
.folder h1 a { color: var(--dim); }
.folder table { margin-top: 20px; }
.folder td { padding-block: 8px; }
.folder td:first-child { width: 100%; overflow-wrap: anywhere; }
.folder td bdi { white-space: pre-wrap; }
.folder b { font-weight: 600; }
.folder tr > :not(:first-child) { color: var(--dim); font-size: 13px; font-variant-numeric: tabular-nums; text-align: right; white-space: nowrap; }
.folder tr > :last-child { padding-right: 0; }
.folder nav { display: flex; gap: 24px; margin-top: 20px; }

.manual { overflow-wrap: break-word; }
.manual nav { margin-bottom: 16px; color: var(--dim); font-size: 13px; }
.manual h2 { margin-top: 48px; font-size: 20px; font-weight: 500; line-height: 28px; }
.manual h3 { margin-top: 32px; font-size: 16px; font-weight: 600; }
.manual h3 code { font: 600 15px / 24px var(--mono); }
.manual :target { color: var(--accent); }
.manual ol { margin-top: 12px; padding-left: 24px; }
.manual .wide { overflow-x: auto; }
.manual td code { overflow-wrap: normal; }

.docs { display: grid; grid-template-columns: 264px minmax(0, 760px); justify-content: center; gap: 56px; padding: 0 24px; }
.contents { position: sticky; top: 0; max-height: 100dvh; padding: 40px 0; overflow-y: auto; font-size: 13px; line-height: 20px; }
.contents a { display: block; padding: 2px 0; color: var(--dim); text-decoration: none; }
.contents a:hover { color: var(--accent); }
.contents .group { margin-top: 16px; color: var(--ink); font-weight: 600; }
.contents .group:first-child { margin-top: 0; }
.contents code { font-size: 12px; }
.reference { padding: 40px 0 96px; }
.reference h2 { margin-top: 64px; font-size: 20px; font-weight: 500; line-height: 28px; }
.reference h3 { font-weight: 400; }
.reference h3 a { text-decoration: none; }
.reference h3 code { font-size: 15px; line-height: 24px; }
.method { margin-right: 8px; color: var(--accent); font-weight: 600; }
.entry { margin-top: 32px; padding-top: 16px; border-top: 1px solid var(--line-strong); }
.entry:target { border-top-color: var(--accent); box-shadow: 0 -1px var(--accent); }
.entry h4 { margin-top: 20px; color: var(--dim); font-size: 13px; font-weight: 400; }
.entry h4 + table, .entry h4 + p { margin-top: 4px; }
dl { display: grid; grid-template-columns: 40px minmax(0, 1fr); gap: 8px 16px; margin-top: 4px; }
.dim, .refusals { color: var(--dim); }
.refusals { font-size: 13px; line-height: 22px; }
.refusals a { margin-right: 12px; white-space: nowrap; }

@media (max-width: 960px) {
  .docs { grid-template-columns: minmax(0, 760px); gap: 0; }
  .contents { position: static; max-height: none; display: flex; flex-wrap: wrap; gap: 4px 20px; padding: 24px 0 0; }
  .contents a { display: none; }
  .contents .group { display: block; margin: 0; }
}
@media (min-width: 561px) {
  .entry td:first-child { width: 30%; }
  .entry td:nth-child(2) { width: 25%; }
}
@media (max-width: 560px) {
  header, .docs, .words { padding-inline: 16px; }
  .entry :is(table, tbody, tr, td) { display: block; }
  .folder tr > :last-child { display: none; }
  .folder tr > :nth-child(2) { padding-right: 0; }
  .entry thead { display: none; }
  .entry td { padding: 0; border: 0; }
  .entry tr { padding: 8px 0; border-bottom: 1px solid var(--line); }
}
`;
