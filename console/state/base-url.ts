/** Where this browser reaches the node that served the page. A proxy may serve the node under a path. */

/** The base URL of the HTTP API, without a final slash, such as `https://example.org/store`. */
export const baseUrl = location.origin + location.pathname.replace(/\/console\/?$|\/$/, "");
