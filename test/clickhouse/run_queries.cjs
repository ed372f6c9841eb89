// Runs ClickHouse in this process: node run_queries.cjs DATA_DIRECTORY CONFIG_FILE, with chdb on NODE_PATH.
// Reads one query a line, as a JSON string, and writes one line for each: its number and {"rows": ...} or {"error": ...}.
const readline = require("node:readline");
const { Session } = require("chdb");

const [directory, config] = process.argv.slice(2);
const session = new Session(directory, { connectionArgs: [`--config-file=${config}`] });
let number = 0;

function answer(query) {
  try {
    return { rows: session.query(query, "TabSeparated") };
  } catch (error) {
    return { error: String(error.message) };
  }
}

readline
  .createInterface({ input: process.stdin })
  .on("line", (line) => console.log(`${++number}: ${JSON.stringify(answer(JSON.parse(line)))}`))
  .on("close", () => session.close());
