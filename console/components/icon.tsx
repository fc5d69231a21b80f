/** The console's icons: line drawings on a grid of 20 × 20, in the colour of the surrounding text. */

const page = "M11.5 2.5h-7v15h11v-11zM11.5 2.5v4h4";
const folder = "M2.5 4.5h5l2 2h8v9.5h-15z";
const circle = "M2.5 10a7.5 7.5 0 1 0 15 0a7.5 7.5 0 1 0-15 0";
const turnBack = "M3 10a7 7 0 1 0 2-4.9L3 7M3 3.5V7h3.5";

const paths = {
  // Types of files.
  folder,
  file: page,
  text: `${page}M7.5 10.5h5M7.5 13.5h5`,
  pdf: `${page}M8 14.5v-5h2.5a1.5 1.5 0 0 1 0 3H8`,
  code: "M6.5 6l-4 4 4 4M13.5 6l4 4-4 4M11.2 4.5l-2.4 11",
  sheet: "M3 3.5h14v13H3zM3 8h14M3 12.25h14M8 3.5v13",
  slides: "M3 3.5h14V13H3zM10 13v2M7 17.5l3-2.5 3 2.5",
  image: "M2.5 3.5h15v13h-15zM2.5 14L7 9.5l4 4 2-2 4.5 4M12.5 7.5a.75.75 0 1 0 1.5 0a.75.75 0 1 0-1.5 0",
  video: "M2.5 4h15v12h-15zM8.5 7.5v5l4-2.5z",
  audio: "M7.5 14.5V5L16 3v10M3.5 14.5a2 2 0 1 0 4 0a2 2 0 1 0-4 0M12 13a2 2 0 1 0 4 0a2 2 0 1 0-4 0",
  archive: "M2.5 3.5h15v4h-15zM4 7.5v9h12v-9M8 10.5h4",
  // Actions.
  "new-folder": `${folder}M10 9.25v4M8 11.25h4`,
  move: `${folder}M7 11.25h6M11 9.25l2 2-2 2`,
  copy: "M7.5 2.5h6l3 3v9h-9zM4 6v11.5h9",
  upload: "M10 13V3M6 7l4-4 4 4M3.5 13v4h13v-4",
  download: "M10 3v10M6 9l4 4 4-4M3.5 13v4h13v-4",
  rename: "M3.5 16.5l1-4 9-9 3 3-9 9zM11.5 5.5l3 3",
  trash: "M3.5 5.5h13M7.5 5.5V3h5v2.5M5 5.5L6 17h8l1-11.5M8.5 9v4.5M11.5 9v4.5",
  restore: turnBack,
  history: `${turnBack}M10 6.5V10l2.5 2`,
  view: "M2 10c4-7 12-7 16 0c-4 7-12 7-16 0zM8 10a2 2 0 1 0 4 0a2 2 0 1 0-4 0",
  link: "M8 12l4-4M9 5.5l1-1a3.9 3.9 0 0 1 5.5 5.5l-1 1M11 14.5l-1 1A3.9 3.9 0 0 1 4.5 10l1-1",
  globe: `${circle}h15M10 2.5c-4 4-4 11 0 15c4-4 4-11 0-15`,
  replicas: "M7 7h10v10H7zM13 4.5V3H3v10h1.5",
  settings: "M3 6h7M14 6h3M3 14h3M10 14h7M10 6a2 2 0 1 0 4 0a2 2 0 1 0-4 0M6 14a2 2 0 1 0 4 0a2 2 0 1 0-4 0",
  lock: "M4.5 9h11v8h-11zM7 9V6a3 3 0 0 1 6 0v3",
  key: "M3 13.5a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0M9 11l7.5-7.5M14 6l2.5 2.5",
  nodes: "M3 3.5h14v5H3zM3 11.5h14v5H3zM6 6h1M6 14h1",
  user: "M6.5 6.5a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0M3.5 17c1-5.5 12-5.5 13 0",
  info: `${circle}M10 9.5v4M10 6.5v.1`,
  // Controls.
  search: "M3 8.5a5.5 5.5 0 1 0 11 0a5.5 5.5 0 1 0-11 0M12.5 12.5L17 17",
  list: "M3 5h1M7 5h10M3 10h1M7 10h10M3 15h1M7 15h10",
  grid: "M3 3h5.5v5.5H3zM11.5 3H17v5.5h-5.5zM3 11.5h5.5V17H3zM11.5 11.5H17V17h-5.5z",
  more: "M4 10a.5.5 0 1 0 1 0a.5.5 0 1 0-1 0M9.5 10a.5.5 0 1 0 1 0a.5.5 0 1 0-1 0M15 10a.5.5 0 1 0 1 0a.5.5 0 1 0-1 0",
  down: "M6 8l4 4 4-4",
  left: "M12 5l-5 5 5 5",
  right: "M8 5l5 5-5 5",
  check: "M4 10.5l4 4 8-9",
  close: "M5 5l10 10M15 5L5 15",
} as const;

export type IconName = keyof typeof paths;

/** An icon is decoration, hidden from screen readers: the element around it needs a text or a label. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" data-icon={name} viewBox="0 0 20 20" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
