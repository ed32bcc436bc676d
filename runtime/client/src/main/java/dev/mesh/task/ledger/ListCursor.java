package dev.mesh.task.ledger;

import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskSearch;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The place at which a list goes on. In the order of ids, the cursor is the last id. In the order
 * of time, it is {@code MILLIS~ID}, which stays valid when that task is dropped or retried.
 */
public final class ListCursor {
  private static final Pattern BY_TIME = Pattern.compile("(\\d{1,15})~(.+)");

  private ListCursor() {}

  public static String write(ListKey last, TaskSearch search) {
    return search.isOrderedByTime() ? last.submittedAt() + "~" + last.id() : last.id();
  }

  /** Returns the filter for the first {@code limit} tasks of a search after its cursor. */
  public static ListCall.Filter filter(TaskSearch search, int limit) {
    ListCall.ByTime byTime =
        new ListCall.ByTime(
            search.kind(),
            search.since().map(Instant::toEpochMilli).orElse(0L),
            search.until().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE),
            search.isNewestFirst(),
            0);
    ListCall.Filter first =
        new ListCall.Filter(
            search.status().map(TaskViews::phase),
            limit,
            Optional.empty(),
            search.group(),
            search.idPrefix().orElse(""),
            Optional.of(byTime).filter(any -> search.isOrderedByTime()));
    return search.after().map(it -> first.following(read(it, search), limit)).orElse(first);
  }

  private static ListKey read(String cursor, TaskSearch search) {
    if (!search.isOrderedByTime()) {
      return new ListKey(0, Task.checkId(cursor)); // an id whose key is a number looks like a time
    }
    Matcher byTime = BY_TIME.matcher(cursor);
    if (!byTime.matches()) {
      throw new InvalidTaskException(
          "'%.60s' is no cursor of a list in the order of time; use the one that came with the previous page of the same list"
              .formatted(cursor));
    }
    return new ListKey(Long.parseLong(byTime.group(1)), Task.checkId(byTime.group(2)));
  }
}
