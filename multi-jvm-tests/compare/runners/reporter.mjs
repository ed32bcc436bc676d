// A reporter for node:test that writes the outcomes to the file in RESULTS. The program's argument names the tests' file.
import { appendFileSync } from "node:fs";
import process from "node:process";
import { inspect } from "node:util";

function write(names, status, detail) {
  appendFileSync(process.env.RESULTS, `${JSON.stringify({ name: [process.argv[2], ...names].join(" > "), status, detail })}\n`);
}

export default async function* report(events) {
  const names = [];
  let hasFailure = false;
  for await (const { type, data } of events) {
    const error = data?.details?.error;
    if (type === "test:start") {
      names.splice(data.nesting, Infinity, data.name);
    } else if (type === "test:pass" && (data.skip || data.details.type !== "suite")) {
      write(names.slice(0, data.nesting + 1), data.skip ? "skipped" : "passed", String(data.skip ?? ""));
    } else if (type === "test:fail" && error.failureType !== "subtestsFailed") {
      hasFailure = true;
      write(names.slice(0, data.nesting + 1), "failed", inspect(error.cause ?? error));
    } else if (type === "test:diagnostic") {
      if (data.message.startsWith("Error:")) write([], "broken", data.message); // an error outside the tests has no other event
      yield `${data.message}\n`;
    }
  }
  if (hasFailure) process.exitCode = 0; // differences.txt may allow the failure
}
