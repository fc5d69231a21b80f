/** The grid on the Files page: a tile for each file and folder, with a thumbnail for each picture. */

import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { bytes } from "../../format.ts";
import type { Entry, SortOrder } from "../../state/files/entries.ts";
import { folderUsage } from "../../state/files/folder-usage.ts";
import { topOf } from "../../state/files/grid-geometry.ts";
import { rows } from "../../state/files/listing.ts";
import { baseNameOf, parentOf } from "../../state/files/names.ts";
import { canSelect, cursor } from "../../state/files/selection.ts";
import { text } from "../../text/text.ts";
import {
  EntryLink,
  EntryTick,
  type ItemProps,
  itemAttributes,
  PublicBadge,
  UnlistedBadge,
} from "../list/entry-parts.tsx";
import { FileIcon } from "../list/file-icon.tsx";
import { useListKeys } from "../list/keyboard.ts";
import { directionOf, SelectAll, sortBy, type ViewProps } from "../list/view-parts.tsx";
import { hasThumbnail, thumbnails } from "./thumbnails.ts";
import { type GridView, useVirtualTiles } from "./use-virtual-tiles.ts";

/** Tiles that pass faster than this start no download. */
const settleMs = 80;

export function FileGrid({ shown, opened }: ViewProps) {
  const container = useRef<HTMLDivElement>(null);
  const entries = rows.value;
  const { view, scrolling } = useVirtualTiles(entries, container);
  const { shape, visible, rendered } = view;
  useListKeys(container, scrolling);
  useThumbnails(view);
  const some = entries.slice(rendered.start, rendered.end);
  const tabStop = some.find(({ name }) => name === cursor.value) ?? entries[visible.start];
  const style = {
    height: `${Math.ceil(entries.length / shape.columns) * shape.rowPx}px`,
    paddingTop: `${topOf(shape, rendered.start)}px`,
    gridTemplateColumns: `repeat(${shape.columns}, minmax(0, 1fr))`,
    gridAutoRows: `${shape.rowPx}px`,
  };
  return (
    <>
      <Head />
      <div
        ref={container}
        class="file-grid"
        role="grid"
        aria-label={text.value.files.title}
        aria-multiselectable={canSelect}
        aria-colcount={shown.extent === "whole" ? entries.length : -1}
      >
        {/* One row that wraps, so that a tile keeps its element and the focus when the number of columns changes. */}
        <div role="row" style={style}>
          {some.map((entry, offset) => (
            <Tile
              key={entry.name}
              entry={entry}
              folder={shown.folder}
              index={rendered.start + offset}
              isOpened={entry.name === opened}
              isTabStop={entry === tabStop}
            />
          ))}
        </div>
      </div>
    </>
  );
}

/** Asks for the thumbnails in view, and then for those of the next row and the previous one. */
function useThumbnails({ entries, shape: { columns }, visible: { start, end } }: GridView): void {
  useLayoutEffect(() => {
    const near = [...entries.slice(start, end + columns), ...entries.slice(Math.max(start - columns, 0), start)];
    const wanted = near.filter(hasThumbnail);
    thumbnails.cancelExcept(wanted);
    const timer = setTimeout(() => thumbnails.want(wanted), settleMs);
    return () => clearTimeout(timer);
  }, [entries, columns, start, end]);
  useEffect(() => () => thumbnails.cancelExcept([]), []);
}

const sortKeys: readonly SortOrder["by"][] = ["name", "size", "changed"];

function Head() {
  const { grid, files } = text.value;
  return (
    <div class="grid-head">
      <SelectAll />
      <div role="group" aria-label={grid.sortBy}>
        {sortKeys.map((by) => {
          const direction = directionOf(by);
          const label = direction && `${files.columns[by]}, ${grid.directions[direction]}`;
          return (
            <button key={by} type="button" data-sort={direction} aria-label={label} onClick={() => sortBy(by)}>
              {files.columns[by]}
            </button>
          );
        })}
      </div>
    </div>
  );
}

function Tile(props: ItemProps) {
  const { entry, folder, index } = props;
  const name = escapeUnprintable(baseNameOf(entry.name));
  // A search also finds entries in subfolders.
  const place = escapeUnprintable(parentOf(entry.name).slice(folder.length));
  return (
    <div role="gridcell" aria-colindex={index + 1} title={place + name} {...itemAttributes(props)}>
      <div class="picture">
        <Picture entry={entry} />
      </div>
      <EntryLink {...props}>{name}</EntryLink>
      <small class="dim">
        {place === "" ? <Facts entry={entry} /> : <bdi>{place}</bdi>}
        <PublicBadge entry={entry} />
        <UnlistedBadge entry={entry} />
      </small>
      <EntryTick {...props} />
    </div>
  );
}

function Picture({ entry }: { readonly entry: Entry }) {
  return (
    <Thumbnail image={hasThumbnail(entry) ? thumbnails.get(entry) : undefined}>
      <FileIcon name={entry.name} contentType={entry.type === "file" ? entry.contentType : undefined} />
    </Thumbnail>
  );
}

/** A tile has no replica map, so it names a file's state unless that is safe. */
function Facts({ entry }: { readonly entry: Entry }) {
  const { files, fileStates } = text.value;
  if (entry.type === "folder") {
    const sum = folderUsage.value.get(entry.name);
    return <>{sum && files.inFolder(sum.files)}</>;
  }
  return entry.health.state === "safe" ? <>{bytes(entry.size)}</> : <em>{fileStates[entry.health.state]}</em>;
}

interface ThumbnailProps {
  readonly image: Blob | undefined;
  /** Shown until the image is decoded, and if there is none. */
  readonly children: ComponentChildren;
}

/**
 * Shows one thumbnail, on a canvas whose pixels are freed with its tile. With `<img>`, Chromium keeps the decoded pixels
 * of hundreds of thumbnails that have scrolled away: about 450 MiB.
 */
function Thumbnail({ image, children }: ThumbnailProps) {
  const [bitmap, setBitmap] = useState<ImageBitmap>();
  useLayoutEffect(() => {
    if (image === undefined) return undefined;
    let isWanted = true;
    createImageBitmap(image).then(
      (decoded) => (isWanted ? setBitmap(decoded) : decoded.close()),
      () => undefined, // the tile keeps its icon
    );
    return () => {
      isWanted = false;
      setBitmap(undefined);
    };
  }, [image]);
  return bitmap === undefined ? children : <Pixels bitmap={bitmap} />;
}

/** Draws the bitmap and closes it. */
function Pixels({ bitmap }: { readonly bitmap: ImageBitmap }) {
  const ref = useRef<HTMLCanvasElement>(null);
  useLayoutEffect(() => {
    const canvas = ref.current;
    if (canvas === null) return undefined;
    [canvas.width, canvas.height] = [bitmap.width, bitmap.height];
    canvas.getContext("2d", { willReadFrequently: true })?.drawImage(bitmap, 0, 0);
    bitmap.close();
    return () => {
      canvas.width = 0; // frees the pixels without waiting for the garbage collector
    };
  }, [bitmap]);
  return <canvas ref={ref} />;
}
