package dev.mesh.multijvm.orders;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Stands for the warehouse and the bank: a file to which all processes append their effects. The
 * task and the name of an effect are its idempotency key, so a repeated effect counts once.
 */
public record Books(Path file) {
  /** An effect, and the worker that has caused it. */
  public record Entry(String task, String effect, int amount, String worker) {}

  void add(Entry entry) throws IOException {
    String line =
        "%s %s %s %s\n".formatted(entry.task(), entry.effect(), entry.amount(), entry.worker());
    Files.writeString(file, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Returns all entries, including the repeated ones. */
  public List<Entry> read() throws IOException {
    String text = Files.exists(file) ? Files.readString(file) : "";
    return text.substring(0, text.lastIndexOf('\n') + 1)
        .lines()
        .map(line -> line.split(" ", -1))
        .map(it -> new Entry(it[0], it[1], Integer.parseInt(it[2]), it[3]))
        .toList();
  }
}
