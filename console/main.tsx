/**
 * The entry point of the web console, a single-page Preact app. It loads the styles, starts tracking the cluster
 * status or a guest's link, and renders the app.
 */

import "./polyfills.ts";
import "@fontsource-variable/ibm-plex-sans/wght.css";
import "@fontsource/ibm-plex-mono/latin-400.css";
import "./style/base.css";
import "./style/frame.css";
import "./style/cluster.css";
import "./style/files.css";
import "./style/history.css";
import "./style/grid.css";
import "./style/access.css";
import "./style/activity.css";
import "./style/rules.css";
import "./style/buckets.css";
import "./style/actions.css";
import "./style/guest.css";
import { render } from "preact";
import { GuestApp } from "./guest/guest-app.tsx";
import { App } from "./layout/app.tsx";
import { followCluster } from "./state/cluster.ts";
import { guestLink } from "./state/guest/credentials.ts";
import { followLink } from "./state/guest/link.ts";
import { finishProviderSignIn } from "./state/provider-sign-in.ts";
import { removeOldDownloads } from "./state/transfers/downloads.ts";

function start(root: HTMLElement): void {
  if (guestLink === undefined) {
    void finishProviderSignIn();
    followCluster();
    void removeOldDownloads();
  } else followLink();
  render(guestLink === undefined ? <App /> : <GuestApp />, root);
}

// index.html has checked what every page needs. The console's menus also need popovers, but a guest's page has no menu.
const tooOld = document.getElementById("too-old") as HTMLElement;
if (guestLink === undefined && !("showPopover" in HTMLElement.prototype)) tooOld.hidden = false;
if (tooOld.hidden) {
  tooOld.remove();
  start(document.getElementById("console") as HTMLElement);
}
