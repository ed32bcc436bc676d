package dev.mesh.cli.task;

import dev.mesh.cli.client.Table;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options with which {@code mesh serial} lists keys, and the text of such a list. */
final class KeyListOptions {

  @Option(names = "--list", description = "List the keys that have a state or a head, by name.")
  private boolean lists;

  @Option(names = "--prefix", paramLabel = "TEXT", description = "List the keys that begin so.")
  private String prefix;

  @Option(names = "--largest", description = "List the keys with the largest states first.")
  private boolean isLargestFirst;

  @Option(names = "--limit", paramLabel = "N", description = "List at most so many keys (100).")
  private Integer limit;

  @Option(names = "--after", paramLabel = "CURSOR", description = "Continue an earlier list.")
  private String after;

  boolean isGiven() {
    return lists || isLargestFirst || prefix != null || limit != null || after != null;
  }

  KeySearch toSearch() {
    KeySearch search = KeySearch.all();
    search = prefix == null ? search : search.prefix(prefix);
    search = isLargestFirst ? search.largestFirst() : search;
    search = limit == null ? search : search.limit(limit);
    return after == null ? search : search.after(after);
  }

  static String textOf(KeyPage page) {
    Table table = new Table("key", "state bytes", "state version", "waiting", "head");
    for (KeyPage.Entry it : page.keys()) {
      table.row(
          it.key(),
          it.stateBytes(),
          it.stateVersion() == 0 ? "-" : it.stateVersion(),
          it.waiting(),
          it.head().orElse("-") + (it.blocked() ? " (failed)" : ""));
    }
    List<String> lines = new ArrayList<>(page.keys().isEmpty() ? List.of() : table.lines());
    page.after().ifPresent(it -> lines.add("more may follow: add --after=" + it));
    if (page.counting()) {
      lines.add("the states of 0.4 are still being counted, so some may be missing");
    }
    return lines.isEmpty() ? "no key matches" : String.join("\n", lines);
  }
}
