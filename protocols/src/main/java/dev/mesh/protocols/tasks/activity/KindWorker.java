package dev.mesh.protocols.tasks.activity;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A peer or a program that holds tasks of a kind, or offers to run them.
 *
 * @param isOutside whether this is a program outside the mesh, such as an agent
 * @param running the tasks of the kind that the worker holds
 */
public record KindWorker(String name, boolean isOutside, int running) {
  /** The most workers to show for a kind. Lists have one more, which reveals that they are cut. */
  public static final int MAX_SHOWN = 32;

  private static final Comparator<KindWorker> ORDER =
      Comparator.comparing(KindWorker::isOutside).thenComparing(KindWorker::name);

  /** Adds up the entries of each worker. Returns the first workers by name, peers first. */
  public static List<KindWorker> merge(Stream<KindWorker> entries) {
    Map<KindWorker, Integer> running = new TreeMap<>(ORDER);
    entries.forEach(it -> running.merge(it, it.running, Integer::sum));
    return running.entrySet().stream()
        .limit(MAX_SHOWN + 1)
        .map(it -> new KindWorker(it.getKey().name, it.getKey().isOutside, it.getValue()))
        .toList();
  }

  void writeTo(BinaryWriter out) {
    out.text(name).flag(isOutside).i32(running);
  }

  static KindWorker readFrom(BinaryReader in) {
    return new KindWorker(in.text(), in.flag(), in.i32());
  }
}
