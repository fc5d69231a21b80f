/**
 * The entry point of the web console, a single-page Preact app. It loads the styles, starts tracking the cluster
 * status, and renders the app.
 */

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
import { render } from "preact";
import { App } from "./layout/app.tsx";
import { followCluster } from "./state/cluster.ts";
import { finishProviderSignIn } from "./state/provider-sign-in.ts";
import { removeOldDownloads } from "./state/transfers/downloads.ts";

void finishProviderSignIn();
followCluster();
void removeOldDownloads();
const root = document.getElementById("console");
if (root !== null) render(<App />, root);
