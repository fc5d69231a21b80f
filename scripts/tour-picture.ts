/** Runs the README's tour on a new cluster, and draws what each step printed as docs/pictures/tour.svg. */

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { readmeBlocks, TourCluster } from "../test/support/tour.ts";
import { readOptions } from "./options.ts";

interface Frame {
  readonly title: string;
  /** A line of the README's `show`, such as `at-risk n1:away n2:present`. */
  readonly shown: string;
  readonly note?: string;
  readonly killed?: string;
}

const frameWidth = 205;
const height = 150;
const colours = { text: "#1f2328", faint: "#59636e", line: "#d1d9e0", good: "#1a7f37", bad: "#cf222e" };

async function record(): Promise<Frame[]> {
  await using cluster = new TourCluster();
  await cluster.npmStart();
  const [definitions, deposit, change, kill] = readmeBlocks();
  const paste = (step: string | undefined) => cluster.paste(`${definitions}\n${step}`);
  const deposited = await paste(deposit);
  const changed = await paste(change);
  const killedAtMs = performance.now();
  const watched = (await paste(kill)).split("\n");
  const seconds = Math.ceil((performance.now() - killedAtMs) / 1000);
  const degraded = watched.find((line) => line.includes("n1:away"));
  assert.ok(degraded !== undefined, "The repair ended before it was seen. Run this again on a quieter machine.");
  return [
    { title: "1. Deposit one replica", shown: deposited },
    { title: "2. Ask for two", shown: changed },
    { title: "3. Kill n1", shown: degraded, note: ", and still readable", killed: "n1" },
    { title: "The replica returns", shown: watched.at(-1) ?? "", note: ` again within ${seconds} s`, killed: "n1" },
  ];
}

function drawNode(id: string, x: number, { shown, killed }: Frame): string {
  const isKilled = id === killed;
  const box = isKilled
    ? `fill="#ffebe9" stroke="${colours.bad}" stroke-dasharray="4 3"`
    : `fill="#f6f8fa" stroke="${colours.line}"`;
  const cross = `<path d="M-8 59l16 16m0-16l-16 16" stroke="${colours.bad}" stroke-width="3"/>`;
  const file = `<path d="M-10 54h13l7 7v19h-20z" fill="${colours.good}"/><path d="M-5 67h10m-10 6h10" stroke="#fff" stroke-width="2"/>`;
  return [
    `<g transform="translate(${x})"><rect x="-24" y="45" width="48" height="62" rx="6" ${box}/>`,
    isKilled ? cross : "",
    shown.includes(`${id}:present`) ? file : "",
    `<text y="98" fill="${colours.faint}">${id}</text></g>`,
  ].join("");
}

function drawFrame(frame: Frame, index: number): string {
  const [state] = frame.shown.split(" ");
  const colour = state === "safe" ? colours.good : colours.bad;
  return `<g transform="translate(${(index + 0.5) * frameWidth})">
<text y="29" font-weight="600">${frame.title}</text>
${["n1", "n2", "n3"].map((id, column) => drawNode(id, 55 * (column - 1), frame)).join("\n")}
<text y="131"><tspan font-weight="600" fill="${colour}">${state}</tspan>${frame.note ?? ""}</text>
</g>`;
}

/** The picture has its own background, so that it is legible on a dark page too. */
function draw(frames: readonly Frame[]): string {
  const width = frames.length * frameWidth;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}"
  font-family="Helvetica, Arial, sans-serif" font-size="14" text-anchor="middle" fill="${colours.text}">
<title>A run of the README's steps, recorded by scripts/tour-picture.ts</title>
<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8" fill="#fff" stroke="${colours.line}"/>
${frames.map(drawFrame).join("\n")}
</svg>
`;
}

readOptions("npm run tour-picture\n\nRecords docs/pictures/tour.svg from a run of the README's steps.\n", {});
writeFileSync(new URL("../docs/pictures/tour.svg", import.meta.url), draw(await record()));
