package dev.mesh.cli.run;

import dev.mesh.protocols.ShellWords;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Remembers the first failed inputs of a run, and how to run all failed tasks again. Its memory is
 * bounded. Thread-safe.
 *
 * <p>A task may be in another group than the run's: its own, or that of an earlier run. Such a
 * group may have other failed tasks too, so the command names these tasks by their ids while they
 * are few.
 */
final class FailedInputs {
  private static final int MAX_LISTED = 20;
  private static final int MAX_NAME_LENGTH = 500;

  private final String runGroup;
  private final NavigableSet<String> names = new TreeSet<>();
  private final Set<String> otherIds = new LinkedHashSet<>();
  private final Set<String> otherGroups = new LinkedHashSet<>();
  private boolean hasOwn;
  private boolean hasUngrouped;
  private int count;
  private int retriable;

  FailedInputs(String runGroup) {
    this.runGroup = runGroup;
  }

  /** Adds an input whose task has not succeeded. */
  synchronized void add(String name) {
    count++;
    names.add(shorten(name));
    if (names.size() > MAX_LISTED) {
      names.pollLast();
    }
  }

  private static String shorten(String name) {
    int length = name.codePointCount(0, name.length());
    if (length <= MAX_NAME_LENGTH) {
      return name;
    }
    String start = name.substring(0, name.offsetByCodePoints(0, MAX_NAME_LENGTH));
    return "%s... (%d characters)".formatted(start, length);
  }

  /** Notes that the task of such an input has the status {@code failed}, so a retry takes it. */
  synchronized void mayRetry(String id, Optional<String> group) {
    retriable++;
    if (group.filter(runGroup::equals).isPresent()) {
      hasOwn = true;
      return;
    }
    hasUngrouped |= group.isEmpty();
    addUpToOneTooMany(otherIds, id);
    group.ifPresent(name -> addUpToOneTooMany(otherGroups, name));
  }

  private static void addUpToOneTooMany(Set<String> set, String item) {
    if (set.size() <= MAX_LISTED) {
      set.add(item);
    }
  }

  /** Returns the lines that list the inputs. */
  synchronized List<String> listing() {
    List<String> lines = new ArrayList<>();
    names.forEach(name -> lines.add("  " + name));
    if (count > names.size()) {
      lines.add("  and %d more".formatted(count - names.size()));
    }
    return lines;
  }

  /**
   * Returns the line that says how to run the tasks again; empty if none can be retried.
   *
   * @param command {@code mesh run} with the options that stay the same
   * @param selection the options that select the tasks, if the run was itself a retry
   */
  synchronized Optional<String> hint(String command, Optional<String> selection) {
    if (retriable == 0) {
      return Optional.empty();
    }
    String which = retriable == count ? "them" : retriable + " of them";
    List<String> groups = new ArrayList<>(hasOwn ? List.of(runGroup) : List.of());
    List<String> ids = List.of();
    if (selection.isEmpty() && otherIds.size() > MAX_LISTED) {
      if (hasUngrouped || otherGroups.size() > MAX_LISTED) {
        return Optional.of("'mesh tasks --status failed' lists the ids, which --failed-ids takes");
      }
      which = "all failed tasks of their groups";
      groups.addAll(otherGroups);
    } else {
      ids = List.copyOf(otherIds);
    }
    return Optional.of(
        "to run %s again: %s%s".formatted(which, command, selection.orElse(options(groups, ids))));
  }

  /** Returns the options of {@code mesh run} that select failed tasks, each after a space. */
  static String options(List<String> groups, List<String> ids) {
    StringBuilder options = new StringBuilder();
    groups.forEach(group -> options.append(' ').append(ShellWords.option("--failed", group)));
    if (!ids.isEmpty()) {
      options.append(' ').append(ShellWords.option("--failed-ids", String.join(",", ids)));
    }
    return options.toString();
  }
}
