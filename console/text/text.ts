/**
 * Selects the UI strings for the user's language. Components that read `text` render again when the language changes.
 */

import { computed } from "@preact/signals";
import { language } from "../state/preferences.ts";
import { en } from "./en.ts";
import { pt } from "./pt.ts";

export const text = computed(() => ({ en, pt })[language.value]);
