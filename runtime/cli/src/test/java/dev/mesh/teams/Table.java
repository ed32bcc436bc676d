package dev.mesh.teams;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The content of {@code scopes.txt}, whose head explains the format. */
final class Table {
  /** A request, in which the variants are written out. */
  record Row(
      String outcome,
      String audit,
      boolean needsTeam,
      String method,
      String target,
      String body,
      boolean hasSuccess) {
    boolean isMcp() {
      return method.equals("TOOL") || method.equals("MCP");
    }

    boolean hasJson() {
      return body.contains(": ") || isMcp();
    }

    JsonNode json() {
      return User.json(body);
    }

    String path() {
      return target.split("\\?", -1)[0];
    }

    String httpMethod() {
      return method.equals("NDJSON") ? "POST" : method;
    }

    boolean hasChild() {
      return body.contains("name: \"child:c\"");
    }

    Row with(String macro, Row variant) {
      // These routes refuse some fields of a task for every caller.
      boolean isUnusable =
          (target.contains("/start") && variant.body.matches(".*(after|notify).*"))
              || (target.contains("/schedules/") && variant.body.contains("after"));
      return new Row(
          variant.outcome,
          audit,
          needsTeam,
          method,
          target,
          body.replace(macro, variant.body),
          hasSuccess && variant.hasSuccess && !isUnusable);
    }

    @Override
    public String toString() {
      return method + " " + target + " " + body;
    }
  }

  final List<Row> rows = new ArrayList<>();
  final List<String> open = new ArrayList<>();
  final List<String> refused = new ArrayList<>();

  /** The fields that name nothing, by their schema or operation. */
  final Map<String, List<String>> nameless = new HashMap<>();

  private final Map<String, List<Row>> variants = new HashMap<>();

  Table() throws IOException {
    try (InputStream in = Table.class.getResourceAsStream("scopes.txt")) {
      new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(it -> !it.isBlank() && !it.startsWith("#"))
          .forEach(it -> read(it.replaceFirst(" !$", ""), !it.endsWith(" !")));
    }
    List<Row> written = List.copyOf(rows);
    rows.clear();
    written.stream().flatMap(this::expand).forEach(rows::add);
  }

  private void read(String line, boolean hasSuccess) {
    List<String> words = List.of(line.split(" +"));
    switch (words.get(0)) {
      case "open", "refused" ->
          words.stream()
              .skip(2)
              .forEach(
                  it -> (line.startsWith("open") ? open : refused).add(words.get(1) + " " + it));
      case "nothing" -> {
        String[] parts = line.substring("nothing ".length()).split(": ", 2);
        nameless.put(parts[0], List.of(parts[1].split(" ")));
      }
      case "TASK" -> {
        String fields = "kind: (kind), " + rest(words, 2);
        addVariant("TASK", words.get(1), fields, hasSuccess);
        String child = "name: \"child:c\", check: c, task { %s }".formatted(fields);
        addVariant("STEP", words.get(1), child, hasSuccess);
      }
      case "STEP", "END" -> addVariant(words.get(0), words.get(1), rest(words, 2), hasSuccess);
      default ->
          rows.add(
              new Row(
                  words.get(0),
                  words.get(1).replace("-", ""),
                  words.get(2).equals("team"),
                  words.get(3),
                  words.get(4),
                  rest(words, 5),
                  hasSuccess));
    }
  }

  private static String rest(List<String> words, int from) {
    return String.join(" ", words.subList(from, words.size()));
  }

  private void addVariant(String macro, String outcome, String body, boolean hasSuccess) {
    variants
        .computeIfAbsent(macro, any -> new ArrayList<>())
        .add(new Row(outcome, "", false, "", "", body, hasSuccess));
  }

  private Stream<Row> expand(Row row) {
    return variants.keySet().stream()
        .filter(row.body::contains)
        .findAny()
        .map(macro -> variants.get(macro).stream().flatMap(it -> expand(row.with(macro, it))))
        .orElse(Stream.of(row));
  }
}
