package dev.mesh.multijvm.locks;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A file that several processes write to. It refuses a fencing token that is smaller than the
 * greatest one so far. Each attempt becomes a line: the greatest token, the writer's token, {@code
 * accepted} or {@code refused}, and {@code held} or {@code lost}, depending on whether the writer
 * believes that it still holds the lock.
 */
record FencedFile(Path path) {
  void write(long token, BooleanSupplier isHeld) throws IOException {
    Path guard = path.resolveSibling(path.getFileName() + ".lock");
    try (FileChannel channel =
        FileChannel.open(guard, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.lock();
      long greatest = Math.max(token, greatestToken());
      String line =
          "%d %d %s %s%n"
              .formatted(
                  greatest,
                  token,
                  token < greatest ? "refused" : "accepted",
                  isHeld.getAsBoolean() ? "held" : "lost");
      Files.writeString(path, line, StandardOpenOption.APPEND);
    }
  }

  long greatestToken() throws IOException {
    List<String> lines = Files.readAllLines(path);
    return lines.isEmpty() ? 0 : Long.parseLong(lines.get(lines.size() - 1).split(" ", 2)[0]);
  }

  List<String> linesWith(String words) throws IOException {
    return Files.readAllLines(path).stream().filter(line -> line.contains(words)).toList();
  }
}
