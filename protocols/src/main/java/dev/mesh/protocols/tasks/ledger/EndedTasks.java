package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.EndedIndex.Hash;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The ended tasks of the ledger. Their records are appended to pages, which the next checkpoint
 * writes to disk. A page is closed when it reaches a certain {@link PageWeight} or when a log entry
 * says so, but never by a checkpoint. All replicas must have the same pages, because the log names
 * the first page to keep. An index in memory maps the id of a task to its page. Old pages are
 * dropped as a whole, but the ids of their tasks stay known for a while, so that a late caller gets
 * "no longer kept" and not "unknown". Not thread-safe.
 */
public final class EndedTasks {
  private static final int PAGE_BYTES = 64 * 1024;

  /** The size of an id's hash, plus one byte that says whether the task has completed. */
  private static final int HASH_BYTES = 2 * Long.BYTES + Byte.BYTES;

  /**
   * Ended tasks that are written to disk and read together.
   *
   * @param lastEnd when the last task on the page ended
   * @param records the records of the tasks, each with its length before it
   * @param hashes the hashes of their ids, each with a flag: whether the task has completed
   */
  public record Page(int number, long lastEnd, Bytes records, Bytes hashes) {
    Page withoutRecords() {
      return new Page(number, lastEnd, Bytes.EMPTY, hashes);
    }
  }

  private record PageInfo(long lastEnd, long bytes, int tasks) {}

  /** The place of a record: the number of its page, and its number on that page. */
  private record Place(int page, int number) {
    /** The place of a record that does not exist yet. */
    static final Place NONE = new Place(Integer.MAX_VALUE, 0);
  }

  /**
   * Distinguishes the latest record of a task from earlier ones, which exist if the task has failed
   * and was retried. Immutable.
   */
  public static final class LatestRecords {
    private final Map<Hash, Place> retried;

    private LatestRecords(Map<Hash, Place> retried) {
      this.retried = Map.copyOf(retried);
    }

    /** Returns whether a record is the latest one of its task. */
    public boolean contains(String id, int page, int number) {
      Place latest = retried.isEmpty() ? null : retried.get(Hash.of(id));
      return latest == null || latest.equals(new Place(page, number));
    }
  }

  private final EndedIndex index = new EndedIndex();
  private final Map<Hash, Place> retried = new HashMap<>();
  private final SortedMap<Integer, PageInfo> full = new TreeMap<>();
  private final SortedMap<Integer, Page> unstored = new TreeMap<>();
  private int firstKnown = 1;
  private int firstKept = 1;
  private long keptBytes;

  // The current page, to which records are appended.
  private int number = 1;
  private BinaryWriter records = new BinaryWriter(PAGE_BYTES + PAGE_BYTES / 8);
  private BinaryWriter hashes = new BinaryWriter(4096);
  private int weight;
  private long firstEnd;
  private long lastEnd;

  void add(TaskRecord ended) {
    Hash hash = Hash.of(ended.id());
    records.bytes(ended::writeTo);
    End end = ended.end().orElseThrow();
    boolean completed = end.status() == Status.COMPLETED;
    hashes.i64(hash.high()).i64(hash.low()).u8(completed ? 1 : 0);
    firstEnd = firstEnd == 0 ? end.at() : firstEnd;
    lastEnd = Math.max(lastEnd, end.at());
    put(hash, new Place(number, hashes.length() / HASH_BYTES - 1), completed);
    weight += PageWeight.of(ended);
    if (weight >= PAGE_BYTES) {
      endPage();
    }
  }

  private void put(Hash hash, Place place, boolean completed) {
    boolean hasEarlier = index.put(hash, place.page(), completed, firstKnown);
    if (hasEarlier || retried.containsKey(hash)) {
      retried.put(hash, place);
    }
  }

  /** Records that a failed task is open again, so that its record no longer counts. */
  void reopened(String id) {
    retried.put(Hash.of(id), Place.NONE);
  }

  private void endPage() {
    Page page = new Page(number, lastEnd, records.done(), hashes.done());
    unstored.put(number, page);
    keep(page.number(), page.lastEnd(), page.records().length(), page.hashes());
    records = new BinaryWriter(PAGE_BYTES + PAGE_BYTES / 8);
    hashes = new BinaryWriter(4096);
    weight = 0;
    firstEnd = 0;
    lastEnd = 0;
  }

  /** Closes a page if it is the current page and is not empty. */
  void endPage(int page) {
    if (page == number && firstEnd > 0) {
      endPage();
    }
  }

  private void keep(int page, long end, long bytes, Bytes ids) {
    full.put(page, new PageInfo(end, bytes, ids.length() / HASH_BYTES));
    keptBytes += isKept(page) ? bytes : 0;
    number = page + 1;
  }

  // ---- reading

  /** Returns the page that holds the task, or 0 if no ended task of this id is known. */
  public int pageOf(String id) {
    int page = index.get(Hash.of(id));
    return page < firstKnown ? EndedIndex.UNKNOWN : page;
  }

  /** Returns whether a task has completed, or is not known. */
  public boolean mayHaveCompleted(String id) {
    return pageOf(id) == EndedIndex.UNKNOWN || !index.endedWithoutCompleting(Hash.of(id));
  }

  /** Returns whether the records of a page can still be read. */
  public boolean isKept(int page) {
    return page >= firstKept;
  }

  /** Returns whether the page still grows. */
  public boolean isCurrent(int page) {
    return page == number;
  }

  /** Returns the records of a page; empty if they are on disk. */
  public Optional<Bytes> recordsInMemory(int page) {
    return page == number
        ? Optional.of(records.done())
        : Optional.ofNullable(unstored.get(page)).map(Page::records);
  }

  public LatestRecords latestRecords() {
    return new LatestRecords(retried);
  }

  /** Returns the pages whose records are kept, newest first, including the current page. */
  public List<Integer> pages() {
    List<Integer> all = new ArrayList<>(full.tailMap(firstKept).keySet());
    all.add(number);
    Collections.reverse(all);
    return all;
  }

  /** Reads the tasks of a page in the order in which they ended. */
  public static List<TaskRecord> read(Bytes records) {
    BinaryReader in = new BinaryReader(records);
    List<TaskRecord> tasks = new ArrayList<>();
    while (in.hasMore()) {
      tasks.add(TaskRecord.fromBytes(in.bytes()));
    }
    return tasks;
  }

  /** Returns the last record of a task on a page. Decodes no other record. */
  public static Optional<TaskRecord> findLast(Bytes records, String id) {
    Bytes wanted = Bytes.utf8(id);
    BinaryReader in = new BinaryReader(records);
    Bytes last = null;
    while (in.hasMore()) {
      Bytes record = in.bytes();
      if (TaskRecord.hasId(record, wanted)) {
        last = record;
      }
    }
    return Optional.ofNullable(last).map(TaskRecord::fromBytes);
  }

  // ---- forgetting

  /** Returns the bytes of all pages that are kept. */
  long keptBytes() {
    return keptBytes + records.length();
  }

  /** Returns the first page with a task that ended after {@code time}, or the next new page. */
  public int firstPageAfter(long time) {
    return full.entrySet().stream()
        .filter(page -> page.getValue().lastEnd() > time)
        .findFirst()
        .map(page -> page.getKey())
        .orElse(firstEnd > 0 && lastEnd <= time ? number + 1 : number);
  }

  /**
   * Returns the first page to keep if the kept pages may take at most {@code maxBytes} in total.
   */
  public int firstPageWithin(long maxBytes) {
    long left = keptBytes();
    int first = firstKept;
    while (left > maxBytes && first < number) {
      left -= full.get(first).bytes();
      first++;
    }
    return first;
  }

  /**
   * Goes back from {@code page} over known pages with at most {@code maxTasks} tasks in total, and
   * returns the earliest page reached.
   */
  public int pageBefore(int page, int maxTasks) {
    int first = Math.min(page, number);
    for (int left = maxTasks;
        full.containsKey(first - 1) && full.get(first - 1).tasks() <= left;
        first--) {
      left -= full.get(first - 1).tasks();
    }
    return first;
  }

  public int firstKept() {
    return firstKept;
  }

  public int firstKnown() {
    return firstKnown;
  }

  /** Returns the number of the current page. */
  public int number() {
    return number;
  }

  /** Returns when the first task on the current page ended; 0 if it has none. */
  public long firstEnd() {
    return firstEnd;
  }

  public void forget(int nextKept, int nextKnown) {
    endPage(nextKept - 1); // close the current page if it is about to be dropped
    for (PageInfo page : full.subMap(firstKept, Math.max(firstKept, nextKept)).values()) {
      keptBytes -= page.bytes();
    }
    firstKept = Math.max(firstKept, nextKept);
    firstKnown = Math.max(firstKnown, nextKnown);
    full.headMap(firstKnown).clear();
    retried.values().removeIf(place -> place.page() < firstKept);
    unstored.headMap(firstKnown).clear();
    unstored.headMap(firstKept).replaceAll((number, page) -> page.withoutRecords());
  }

  // ---- checkpoints

  /** Returns all pages that are not on disk. The last one may still grow. */
  List<Page> pagesToStore() {
    List<Page> pages = new ArrayList<>(unstored.values());
    if (records.length() > 0) {
      pages.add(new Page(number, lastEnd, records.done(), hashes.done()));
    }
    return pages;
  }

  /** Frees the memory of full pages that can now be read from disk. */
  public void stored(List<Page> pages) {
    for (Page page : pages) {
      Page latest = unstored.get(page.number());
      boolean isStored = latest != null && latest.records().length() == page.records().length();
      if (isStored) { // otherwise the page has grown since
        unstored.remove(page.number());
      }
    }
  }

  /** Starts to restore the state from disk. Call this first, then restore each page in order. */
  void restore(int kept, int known, int current) {
    firstKept = kept;
    firstKnown = known;
    number = current;
  }

  /**
   * Restores a full page, whose records stay on disk.
   *
   * @param bytes the size of its records
   */
  public void restore(int page, long end, long bytes, Bytes ids) {
    restoreIds(page, ids);
    int current = number;
    keep(page, end, bytes, ids);
    number = current;
  }

  /** Restores the current page, which continues to grow. */
  public void restoreCurrent(Page page) {
    restoreIds(page.number(), page.hashes());
    firstEnd = page.lastEnd(); // the time of the first end is not stored
    lastEnd = page.lastEnd();
    weight = read(page.records()).stream().mapToInt(PageWeight::of).sum();
    records.append(page.records());
    hashes.append(page.hashes());
  }

  private void restoreIds(int page, Bytes ids) {
    BinaryReader in = new BinaryReader(ids);
    for (int i = 0; in.hasMore(); i++) {
      Hash hash = new Hash(in.i64(), in.i64());
      put(hash, new Place(page, i), in.u8() == 1);
    }
  }
}
