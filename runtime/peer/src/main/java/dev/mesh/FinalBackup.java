package dev.mesh;

import java.nio.file.Path;
import java.util.List;

/**
 * The result of {@link Mesh#backUpFinal}.
 *
 * @param path the new subfolder
 * @param unfinished the ids of up to 500 tasks whose runs did not end in time. They run again in
 *     the restored mesh
 */
public record FinalBackup(Path path, List<String> unfinished) {
  public FinalBackup {
    unfinished = List.copyOf(unfinished);
  }
}
