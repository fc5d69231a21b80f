/**
 * The first step of .ci/run. Prints the version of Node that runs the scripts, after run.mjs has installed the
 * packages.
 */

process.stdout.write(`The packages are installed; scripts run on Node ${process.version}.\n`);
