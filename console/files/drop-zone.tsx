/** The page of a user or guest who may add files to a folder, but not see it. `DropTarget` receives the drops. */

import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { baseNameOf } from "../state/files/names.ts";
import { text } from "../text/text.ts";
import { DepositTray } from "./actions/deposit-tray.tsx";
import { Picker } from "./upload-menu.tsx";

interface DropZoneProps {
  readonly folder: string;
  /** The list of uploads omits this start of their names. Default: `folder`. */
  readonly shownFrom?: string | undefined;
  /** Shown below the heading. */
  readonly children?: ComponentChildren;
}

export function DropZone({ folder, shownFrom = folder, children }: DropZoneProps) {
  const input = useRef<HTMLInputElement>(null);
  const { guest: strings, files } = text.value;
  return (
    <div class="drop-page">
      <h1>
        {folder === "" ? files.deposit : strings.sendTo} <bdi>{escapeUnprintable(baseNameOf(folder))}</bdi>
      </h1>
      {children}
      <div class="drop-zone">
        <Icon name="upload" />
        <p class="drop-hint">{strings.dropHere}</p>
        <Button class="primary" onClick={() => input.current?.click()}>
          {strings.choose}
        </Button>
        <Picker input={input} label={strings.choose} folder={folder} />
      </div>
      <DepositTray pageFolder={shownFrom} />
      <p class="dim">{strings.unseen}</p>
    </div>
  );
}
