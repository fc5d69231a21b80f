/** Shows one page of a list at a time, with a search field that asks the node. For tables and for pickers. */

import type { ComponentChildren, ComponentType } from "preact";
import { useRef, useState } from "preact/hooks";
import type { ListPage } from "../../client/operations/lists.ts";
import type { PageRequest } from "../../client/wire/list-page.ts";
import { text } from "../text/text.ts";
import { useSettled } from "./async-hooks.ts";
import { Button } from "./button.tsx";
import { ErrorMessage } from "./error-message.tsx";
import { SearchField } from "./search-field.tsx";
import { usePolled } from "./use-polled.ts";

/** A shorter list needs no search. */
const minSearched = 10;

interface PagedListProps<Page> {
  /** What the list holds, such as "Users". It names the controls. */
  readonly label: string;
  readonly read: (request: PageRequest & { readonly signal: AbortSignal }) => Promise<Page>;
  /** The open page is read again when this changes. */
  readonly version?: string | number;
  readonly isPolled?: boolean;
  readonly pageSize?: number;
  /** Shown if the whole list is empty. */
  readonly none?: ComponentChildren;
  /** Shows a failure to read, in place of `ErrorMessage`. */
  readonly Problem?: ComponentType<{ readonly error: unknown }>;
  /** Also called for an empty page. `request` is what the page answers. */
  readonly children: (page: Page, request: PageRequest) => ComponentChildren;
}

export function PagedList<Page extends ListPage<unknown>>(props: PagedListProps<Page>) {
  const { label, read, version = "", isPolled = false, pageSize = 20, none, Problem = ErrorMessage, children } = props;
  const { lists: strings, files } = text.value;
  const [typed, setTyped] = useState("");
  const search = useSettled(typed.trim());
  /** `cursors` has the `after` of each page from the second to the open one. Another search starts at the first. */
  const [place, setPlace] = useState({ search, cursors: [] as readonly string[] });
  if (place.search !== search) setPlace({ search, cursors: [] });
  const cursors = place.search === search ? place.cursors : [];
  const { data, error } = usePolled(
    async (signal) => {
      const request = { search: search || undefined, after: cursors.at(-1), limit: pageSize };
      return { page: await read({ ...request, signal }), request, cursors };
    },
    () => isPolled,
    JSON.stringify([version, search, cursors]),
  );
  // Once shown, the field stays, so that it does not vanish while its text is deleted.
  const isLong = useRef(false);
  if (data === undefined) return <Problem error={error} />;
  const { page, request, cursors: shown } = data;
  const { next } = page;
  isLong.current ||= next !== undefined || page.entries.length >= minSearched;
  const isOnlyPage = shown.length === 0 && next === undefined;
  const isEmpty = isOnlyPage && page.entries.length === 0;
  const open = (wanted: readonly string[]) => setPlace({ search: request.search ?? "", cursors: wanted });
  return (
    <div class="paged-list">
      {isLong.current && (
        <div class="list-tools">
          <SearchField label={strings.search(label)} value={typed} onInput={setTyped} />
          {!isOnlyPage && (
            <nav aria-label={strings.pages(label)}>
              {/* A disabled button would lose the focus. */}
              <Button class="quiet" aria-disabled={shown.length === 0} onClick={() => open(shown.slice(0, -1))}>
                {strings.previous}
              </Button>
              <span role="status">{strings.page(shown.length + 1)}</span>
              <Button
                class="quiet"
                aria-disabled={next === undefined}
                onClick={() => next !== undefined && open([...shown, next])}
              >
                {strings.next}
              </Button>
            </nav>
          )}
        </div>
      )}
      <Problem error={error} />
      {isEmpty && request.search === undefined && none}
      {isEmpty && request.search !== undefined && <p role="status">{files.noMatch(request.search)}</p>}
      {children(page, request)}
    </div>
  );
}
