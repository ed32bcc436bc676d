package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.tasks.spec.Trace;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The span in which a caller starts tasks. It arrives beside the tasks: in HTTP headers, in MCP's
 * {@code _meta}, or in the environment of a command.
 *
 * @param tracestate may be empty
 */
public record CallerTrace(String traceparent, String tracestate) {
  /** No id may be zero. A later version begins like version 00, and may have more fields. */
  private static final Pattern TRACEPARENT =
      Pattern.compile(
          "(?!ff|00.{54})[0-9a-f]{2}(-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2})(?:-.*)?");

  /** Ignores invalid values, as W3C Trace Context requires. */
  public static Optional<CallerTrace> parse(String traceparent, String tracestate) {
    Matcher parts = TRACEPARENT.matcher(traceparent);
    return parts.matches()
        ? Optional.of(new CallerTrace("00" + parts.group(1), Trace.fitState(tracestate)))
        : Optional.empty();
  }

  public static Optional<CallerTrace> ofEnvironment(Map<String, String> variables) {
    return parse(
        variables.getOrDefault("TRACEPARENT", ""), variables.getOrDefault("TRACESTATE", ""));
  }

  /** Adds this trace to the JSON of a task, unless the task names its own. */
  public void addTo(ObjectNode task) {
    if (!task.hasNonNull("traceparent") && !task.hasNonNull("tracestate")) {
      task.put("traceparent", traceparent);
      if (!tracestate.isEmpty()) {
        task.put("tracestate", tracestate);
      }
    }
  }
}
