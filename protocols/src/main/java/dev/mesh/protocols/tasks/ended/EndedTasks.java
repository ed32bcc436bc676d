package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.IdHash;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * The ended tasks of a ledger. Their records are appended to pages, and each page is one row. A
 * page is closed when it reaches a certain {@link PageWeight} or when a log entry says so, but
 * never by a checkpoint: all replicas must have the same pages, because the log names the first
 * page to keep. A failed task has a row of its own, and leaves only its id and its weight here. A
 * record on a page has only previews of its history; the {@link Archive} has whole ones.
 *
 * <p>An index in the heap maps the id of a task to its page. Old pages are dropped as a whole, but
 * their ids stay known for a while, so that a late caller gets "no longer kept" and not "unknown".
 * Times are by the steady clock. Not thread-safe.
 */
public final class EndedTasks {
  /** The page of an id that is not known. */
  public static final int UNKNOWN = EndedIndex.UNKNOWN;

  /**
   * Where the pages begin and end.
   *
   * @param firstKept the first page whose records are kept
   * @param firstKnown the first page whose ids are known
   * @param droppedUpTo the last end on the pages that are no longer kept; 0 if there are none
   * @param forgottenUpTo the last end on the pages that are no longer known; 0 if there are none
   */
  public record Bounds(
      int firstKept, int firstKnown, int current, long droppedUpTo, long forgottenUpTo) {
    public static final Bounds EMPTY = new Bounds(1, 1, 1, 0, 0);

    public void writeTo(BinaryWriter out) {
      out.i32(firstKept).i32(firstKnown).i32(current).i64(droppedUpTo).i64(forgottenUpTo);
    }

    public static Bounds readFrom(BinaryReader in) {
      return new Bounds(in.i32(), in.i32(), in.i32(), in.i64(), in.i64());
    }
  }

  private final BufferedRows rows;
  private final int pageWeight;
  private final Archive archive;
  private final DeletedIds deletedIds;
  private final Deletions deletions;
  private final EndedIndex index = new EndedIndex();
  private final NavigableMap<Integer, PageInfo> closed = new TreeMap<>();
  private OpenPage current;
  private int firstKept;
  private int firstKnown;
  private long droppedUpTo;
  private long forgottenUpTo;

  /** The size of the closed pages that are kept. */
  private long keptBytes;

  /** Reads the ids and summaries of all pages. */
  public EndedTasks(BufferedRows rows, Bounds bounds, int pageWeight) {
    this.rows = rows;
    this.pageWeight = pageWeight;
    this.archive = new Archive(rows);
    this.deletedIds = new DeletedIds(rows);
    this.deletions = new Deletions(rows);
    firstKept = bounds.firstKept();
    firstKnown = bounds.firstKnown();
    droppedUpTo = bounds.droppedUpTo();
    forgottenUpTo = bounds.forgottenUpTo();
    current = new OpenPage(bounds.current());
    Key infos = Table.PAGE_INFOS.key();
    rows.forEach(infos, (key, value) -> load((int) key.partsAfter(infos).i64(), value));
  }

  private void load(int page, Bytes row) {
    BinaryReader in = new BinaryReader(row);
    Bytes hashes = in.bytes();
    PageInfo info = PageInfo.readFrom(in);
    OpenPage.forEachId(
        hashes, (id, completed) -> index.put(id, page, completed, firstKnown), index::remove);
    if (page == current.number()) {
      current =
          new OpenPage(page, info, hashes, rows.get(recordsKey(page)).orElseThrow(), id -> true);
    } else {
      keep(page, info);
    }
  }

  private static Key recordsKey(int page) {
    return Table.PAGES.key().plus(page);
  }

  private static Key infoKey(int page) {
    return Table.PAGE_INFOS.key().plus(page);
  }

  // ---- adding

  /** Sets the numbers of the first pages, before any task is added. For a migration. */
  public void beginAt(int kept, int known) {
    firstKept = kept;
    firstKnown = known;
    current = new OpenPage(known);
  }

  /** Adds an ended task to the current page, and closes the page if it is full. */
  public void add(TaskRecord ended, String kind, long now) {
    addToOpenPage(ended, kind, now);
    endPageIfFull();
  }

  /** Adds an ended task, and leaves the page open whatever its weight. */
  public void addToOpenPage(TaskRecord ended, String kind, long now) {
    addId(IdHash.of(ended.id()), isCompleted(ended), now);
    current.add(ended, kind);
  }

  /** Adds the id of a task whose record is lost. */
  public void addId(IdHash id, boolean completed, long now) {
    current.addId(id, completed, now);
    index.put(id, current.number(), completed, firstKnown);
  }

  /** Adds the id of a task that only the archive keeps. */
  public void addArchived(TaskRecord ended, long now) {
    addId(IdHash.of(ended.id()), isCompleted(ended), now);
    current.addArchived();
    endPageIfFull();
  }

  /** Remembers the name of a request for as long as the id of a task that ends now. */
  public void addRequest(String name, long now) {
    addId(IdHash.of(name), false, now);
    current.addArchived();
    endPageIfFull();
  }

  private static boolean isCompleted(TaskRecord ended) {
    return ended.end().orElseThrow().status() == Status.COMPLETED;
  }

  public void endPageIfFull() {
    if (current.isFull(pageWeight)) {
      endPage(current.number());
    }
  }

  /** Closes a page if it is the current page and is not empty. */
  public void endPage(int page) {
    if (page == current.number() && !current.isEmpty()) {
      keep(page, write(current));
      current = new OpenPage(page + 1);
    }
  }

  private PageInfo write(OpenPage page) {
    PageInfo info = page.info();
    BinaryWriter out = new BinaryWriter(2 * page.hashes().length()).bytes(page.hashes());
    info.writeTo(out);
    rows.put(infoKey(page.number()), out.done());
    if (isKept(page.number())) {
      rows.put(recordsKey(page.number()), page.records());
    }
    return info;
  }

  private void keep(int page, PageInfo info) {
    closed.put(page, isKept(page) ? info : info.withoutSummary());
    keptBytes += isKept(page) ? info.bytes() : 0;
  }

  /** Writes the current page as far as it has grown, and returns what else a checkpoint stores. */
  public Bounds store() {
    if (!current.isEmpty()) {
      write(current);
    }
    return bounds();
  }

  // ---- reading

  public Bounds bounds() {
    return new Bounds(firstKept, firstKnown, current.number(), droppedUpTo, forgottenUpTo);
  }

  /** Returns the page of a task's latest end, or {@link #UNKNOWN}. */
  public int pageOf(String id) {
    int page = index.get(IdHash.of(id));
    return page < firstKnown ? UNKNOWN : page;
  }

  /** Returns the last end on the page that knows an id. The task with that id ended no later. */
  public Optional<Long> lastEndBeside(String id) {
    int page = pageOf(id);
    return page == current.number()
        ? Optional.of(current.lastEnd())
        : Optional.ofNullable(closed.get(page)).map(PageInfo::lastEnd);
  }

  /** Returns whether a task is known to have completed. */
  public boolean hasCompleted(String id) {
    return pageOf(id) == UNKNOWN
        ? archive
            .findBrief(id)
            .map(it -> isCompleted(it.record()))
            .or(() -> deletedIds.find(id).map(DeletedIds.Deleted::hasCompleted))
            .orElse(false)
        : !index.endedWithoutCompleting(IdHash.of(id));
  }

  public boolean isKnown(String id) {
    return pageOf(id) != UNKNOWN
        || archive.findBrief(id).isPresent()
        || deletedIds.find(id).isPresent();
  }

  public Archive archive() {
    return archive;
  }

  public DeletedIds deletedIds() {
    return deletedIds;
  }

  public Deletions deletions() {
    return deletions;
  }

  /**
   * Returns the page with a task's record. For a task that only the archive keeps, this makes one.
   */
  public Page pageWith(String id) {
    return findOnlyInArchive(id)
        .map(it -> Page.inHeap(new BinaryWriter(it.bytes()).bytes(it::writeTo).done()))
        .orElseGet(() -> page(pageOf(id)));
  }

  /** Returns whether the records of a page can still be read. */
  public boolean isKept(int page) {
    return page >= firstKept;
  }

  /** Returns the number of the current page. */
  public int number() {
    return current.number();
  }

  /** Returns a page for any thread to read. A page that was dropped has no records. */
  public Page page(int number) {
    if (!isKept(number)) {
      return Page.inHeap(Bytes.EMPTY);
    } else if (number == current.number()) {
      return Page.inHeap(current.records());
    }
    Key key = recordsKey(number);
    return rows.getBuffered(key).map(Page::inHeap).orElseGet(() -> Page.stored(rows.stored(), key));
  }

  /** Returns the record of a task that has ended without failing, if it is kept. */
  public Optional<TaskRecord> find(String id) {
    return findOnlyInArchive(id).or(() -> page(pageOf(id)).find(id));
  }

  private Optional<TaskRecord> findOnlyInArchive(String id) {
    return archive
        .findBrief(id)
        .filter(it -> !it.isOnPage() || !isKept(it.page()))
        .map(it -> archive.whole(it).record())
        .map(it -> it.ended(it.end().orElseThrow()));
  }

  /** Returns the kept pages with their infos, oldest first. */
  public SortedMap<Integer, PageInfo> keptPages() {
    SortedMap<Integer, PageInfo> all = new TreeMap<>(closed.tailMap(firstKept));
    if (!current.isEmpty()) {
      all.put(current.number(), current.info());
    }
    return all;
  }

  /** Visits the ids of the pages that are known and no longer kept, with their completion. */
  public void forEachDroppedId(BiConsumer<IdHash, Boolean> visitor) {
    for (int page : closed.headMap(firstKept).keySet()) {
      OpenPage.forEachId(
          hashesOf(page),
          (id, completed) -> {
            if (index.get(id) != UNKNOWN) {
              visitor.accept(id, completed);
            }
          },
          freed -> {});
    }
  }

  /** Visits the ids whose latest end is on a kept page, with their completion. */
  public void forEachIdOn(int page, BiConsumer<IdHash, Boolean> visitor) {
    OpenPage.forEachId(
        page == current.number() ? current.hashes() : hashesOf(page),
        (id, completed) -> {
          if (index.get(id) == page) {
            visitor.accept(id, completed);
          }
        },
        freed -> {});
  }

  /** Returns an empty subset of the ids on the pages. */
  public IdMarks newMarks() {
    return new IdMarks(index);
  }

  private Bytes hashesOf(int page) {
    return new BinaryReader(rows.get(infoKey(page)).orElseThrow()).bytes();
  }

  // ---- forgetting

  /** Takes the record of a task off its page, and returns it. The id stays known. */
  public Optional<TaskRecord> removeRecord(String id) {
    int number = pageOf(id);
    Bytes records = page(number).records().get();
    Optional<TaskRecord> task = Page.inHeap(records).find(id);
    if (task.isPresent() && number == current.number()) {
      current =
          new OpenPage(number, current.info(), current.hashes(), records, it -> !it.equals(id));
    } else if (task.isPresent()) {
      PageInfo old = closed.get(number);
      keptBytes -= old.bytes();
      keep(
          number,
          write(new OpenPage(number, old, hashesOf(number), records, it -> !it.equals(id))));
    }
    return task;
  }

  /** Forgets the id of a task that has no record any more. */
  public void freeId(String id, long now) {
    deletedIds.remove(id);
    if (pageOf(id) != UNKNOWN) {
      index.remove(IdHash.of(id));
      current.freeId(IdHash.of(id), now);
      endPageIfFull();
    }
  }

  /** Lets the retention of the current page run from now on, if the page is still empty. */
  public void beginPage(long now) {
    if (current.isEmpty()) {
      current.freeId(IdHash.of(""), now); // no task has this id
    }
  }

  /** Returns whether the current page has a task that has ended before {@code time}. */
  public boolean currentBeganBefore(long time) {
    return !current.isEmpty() && current.firstEnd() < time;
  }

  /** Returns the first page with a task that ended after {@code time}, or the next new page. */
  public int firstPageAfter(long time) {
    boolean isCurrentOld = !current.isEmpty() && current.lastEnd() <= time;
    return closed.entrySet().stream()
        .filter(page -> page.getValue().lastEnd() > time)
        .findFirst()
        .map(Map.Entry::getKey)
        .orElse(current.number() + (isCurrentOld ? 1 : 0));
  }

  /** Returns the first page to keep if the kept pages may take at most {@code maxBytes}. */
  public int firstPageWithin(long maxBytes) {
    long left = keptBytes + current.records().length();
    int first = firstKept;
    while (left > maxBytes && first < current.number()) {
      left -= closed.get(first).bytes();
      first++;
    }
    return first;
  }

  /**
   * Goes back from {@code page} over known pages with at most {@code maxTasks} tasks in total, and
   * returns the earliest page reached.
   */
  public int pageBefore(int page, int maxTasks) {
    int first = Math.min(page, current.number());
    int left = maxTasks;
    while (closed.containsKey(first - 1) && closed.get(first - 1).tasks() <= left) {
      first--;
      left -= closed.get(first).tasks();
    }
    return first;
  }

  /** Drops the records and the ids of old pages, and returns what the dropped pages held. */
  public List<PageInfo> forget(int nextKept, int nextKnown) {
    endPage(nextKept - 1); // close the current page if it is about to be dropped
    List<PageInfo> dropped = new ArrayList<>();
    closed
        .subMap(firstKept, Math.max(firstKept, nextKept))
        .replaceAll((page, info) -> {
          dropped.add(info);
          keptBytes -= info.bytes();
          droppedUpTo = Math.max(droppedUpTo, info.lastEnd());
          rows.delete(recordsKey(page));
          return info.withoutSummary();
        });
    firstKept = Math.max(firstKept, nextKept);
    firstKnown = Math.max(firstKnown, nextKnown);
    closed
        .headMap(firstKnown)
        .forEach((page, info) -> {
          forgottenUpTo = Math.max(forgottenUpTo, info.lastEnd());
          rows.delete(infoKey(page));
        });
    closed.headMap(firstKnown).clear();
    return dropped;
  }
}
