package dev.mesh.persistence.migration;

import java.util.List;

/**
 * The way from one data format to the next. Never change a step that was released: a folder may
 * have stopped in the middle of it.
 *
 * @param format the format that the step leads to
 * @param spaceFactor the free space that the step needs, as a multiple of the store's size. Old
 *     rows stay on disk until RocksDB has compacted them
 * @param rewrites the passes over the rows, in order. Without any, the new format only keeps older
 *     builds away from what this build will write
 */
public record Step(int format, double spaceFactor, List<Rewrite> rewrites) {
  public Step {
    rewrites = List.copyOf(rewrites);
  }
}
