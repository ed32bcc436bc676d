package dev.mesh.multijvm.chaos.soak;

import static java.util.function.Predicate.not;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.testkit.PeerLogs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures what one peer uses, and checks that the use is level: the median of the last quarter of
 * the samples may be only a little above that of the second quarter. The first quarter is the
 * warm-up. Used by one thread.
 */
final class Resources {
  private static final Pattern TOTAL = Pattern.compile("Total +\\d+ +(\\d+)");

  private final SoakMesh.Peer peer;
  private final Findings findings;
  private final long pid;
  private final List<Map<Resource, Long>> samples = new ArrayList<>();

  /** A resource, and the growth that is allowed beyond a tenth. */
  enum Resource {
    /** The slack is for the Raft logs of quiet groups, which are compacted only above 512 KiB. */
    HEAP_KIB(6 << 10),
    /** The slack is for the threads of a burst of steps, which their pool keeps for a minute. */
    HANDLER_THREADS(100),
    OTHER_THREADS(5),
    DESCRIPTORS(10),
    /** The slack is for the write-ahead log, and for dead data that waits for a compaction. */
    DISK_KIB(12 << 10);

    private final long slack;

    Resource(long slack) {
      this.slack = slack;
    }

    boolean isLevel(long early, long late) {
      return late <= early + early / 10 + slack;
    }
  }

  Resources(SoakMesh.Peer peer, Findings findings) {
    this.peer = peer;
    this.findings = findings;
    this.pid = peer.process().jvm().pid();
  }

  /** Takes a sample. The classes on the heap are listed in a file beside the peer's log. */
  void sample() throws IOException, InterruptedException {
    Map<Resource, Long> sample = new EnumMap<>(Resource.class);
    List<String> threads = entries("task").stream().map(Resources::nameOfThread).toList();
    long ofHandlers = threads.stream().filter("mesh-task"::equals).count();
    sample.put(Resource.HANDLER_THREADS, ofHandlers);
    sample.put(
        Resource.OTHER_THREADS, threads.stream().filter(not(String::isEmpty)).count() - ofHandlers);
    sample.put(Resource.DESCRIPTORS, (long) entries("fd").size());
    sample.put(Resource.DISK_KIB, bytes(peer.machine().data().toFile()) >> 10);
    sample.put(Resource.HEAP_KIB, liveHeapBytes() >> 10);
    samples.add(sample);
    findings.note(peer.name() + " uses " + sample);
  }

  private List<Path> entries(String folder) throws IOException {
    try (Stream<Path> entries = Files.list(Path.of("/proc", "" + pid, folder))) {
      return entries.toList();
    }
  }

  /** Returns an empty text if the thread has ended meanwhile. */
  private static String nameOfThread(Path thread) {
    try {
      return Files.readString(thread.resolve("comm")).strip();
    } catch (IOException ended) {
      return "";
    }
  }

  /** Returns the size of a folder. A file that the peer deletes meanwhile counts as empty. */
  private static long bytes(File file) {
    File[] children = file.listFiles();
    return children == null ? file.length() : Stream.of(children).mapToLong(Resources::bytes).sum();
  }

  private long liveHeapBytes() throws IOException, InterruptedException {
    Path file = PeerLogs.of(ChaosSoak.NAME, peer.name() + "-heap-" + samples.size());
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Machine.run(file, jcmd, "" + pid, "GC.class_histogram");
    Matcher total = TOTAL.matcher(Files.readString(file));
    assertTrue(total.find(), file + " has no total");
    return Long.parseLong(total.group(1));
  }

  void checkLevel() {
    int count = samples.size();
    for (Resource resource : Resource.values()) {
      long early = median(samples.subList(count / 4, count / 2), resource);
      long late = median(samples.subList(count * 3 / 4, count), resource);
      String text = "%s of %s: %d early, %d late".formatted(resource, peer.name(), early, late);
      findings.note(text);
      if (!resource.isLevel(early, late)) {
        findings.violation("not level: " + text);
      }
    }
  }

  private static long median(List<Map<Resource, Long>> samples, Resource resource) {
    return samples.stream().map(it -> it.get(resource)).sorted().toList().get(samples.size() / 2);
  }
}
