package dev.mesh.persistence.migration;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.persistence.store.StoreSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The steps between the data formats, and the refusals of all other formats. {@link StepRun} runs a
 * step in batches, and {@link Position} is what it stores of its progress. Thread-safe.
 *
 * <p>To change what is stored, append a {@link Step} to {@link #STEPS}. Its {@link Rewrite}s change
 * the rows of the state machines, in folders and in backups alike. They leave these alone, so their
 * readers must go on reading the old forms:
 *
 * <ul>
 *   <li>commands in Raft logs. Replicas migrate at different applied indexes, so applying an old
 *       command must give the same rows as rewriting its old result;
 *   <li>pBFT's logs, checkpoints and {@code pbft.backup}, which are signed or named by digests.
 * </ul>
 */
public final class Migrations implements Migrator {
  /** The oldest format that is migrated when it is opened. */
  private static final int OLDEST = 4;

  /** The format that only {@code mesh migrate} reads. */
  private static final int OFFLINE = 2;

  /** The steps from {@link #OLDEST} to this build's format. */
  private static final List<Step> STEPS =
      List.of(
          // The logs get commands that a build of format 4 would skip or misread. The task ledger
          // gets new rows when it is opened, see LedgerMigration.
          new Step(5, 0, List.of()));

  private static final int MIB = 1 << 20;

  private final List<Step> steps;

  /** Makes the migrations of this build. */
  public Migrations() {
    this(STEPS);
  }

  private Migrations(List<Step> steps) {
    this.steps = List.copyOf(steps);
  }

  /** Returns the format that these migrations lead to. */
  public int format() {
    return steps.get(steps.size() - 1).format();
  }

  /** Returns the migrations of a build with one more format, so that tests can try a step. */
  public Migrations then(double spaceFactor, Rewrite... rewrites) {
    List<Step> more = new ArrayList<>(steps);
    more.add(new Step(format() + 1, spaceFactor, List.of(rewrites)));
    return new Migrations(more);
  }

  @Override
  public boolean isReadable(Path folder, StoreReader meta) {
    return position(folder, meta).map(this::stepsAfter).orElse(List.of()).stream()
        .allMatch(step -> step.rewrites().isEmpty());
  }

  @Override
  public boolean needsMigration(Path folder, StoreReader meta) {
    return position(folder, meta).filter(it -> !stepsAfter(it).isEmpty()).isPresent();
  }

  @Override
  public void check(Path folder, StoreReader meta, StoreSettings settings) {
    Optional<Position> position = position(folder, meta);
    if (position.isPresent() && !stepsAfter(position.get()).isEmpty()) {
      checkSpace(folder, position.get(), settings);
    }
  }

  @Override
  public void migrate(Store store) {
    position(store.folder(), store)
        .ifPresentOrElse(
            stored -> stepsAfter(stored).forEach(step -> new StepRun(store, step).runFrom(stored)),
            () -> store.writeNow(new Position(format(), Optional.empty()).addTo(new Batch())));
  }

  /** Returns the steps that are not complete at a position. */
  private List<Step> stepsAfter(Position position) {
    int complete = position.next().isEmpty() ? position.format() : position.format() - 1;
    return steps.stream().filter(step -> step.format() > complete).toList();
  }

  /** Returns the position of a store; empty if the store is new. */
  private Optional<Position> position(Path folder, StoreReader meta) {
    return Position.readFormat(meta).map(found -> Position.read(meta, known(folder, found)));
  }

  private int known(Path folder, int found) {
    if (found > format()) {
      throw new StoreException(
          "%s has data format %d, and this build reads up to %d; run the newer build that wrote it, or restore a backup from before the upgrade"
              .formatted(folder, found, format()));
    } else if (found == OFFLINE) {
      throw new StoreException(
          "%s has data format %d, which peers do not open; stop the old peers, run 'mesh migrate FOLDER... --to BACKUP' with the folders of a majority, and then 'mesh restore BACKUP' into an empty folder"
              .formatted(folder, found));
    } else if (found < OLDEST) {
      throw new StoreException(
          "%s has data format %d, which no release has written; run the build that wrote it"
              .formatted(folder, found));
    }
    return found;
  }

  /**
   * Requires room for the write-ahead log, and for the steps that have not begun. A step that has
   * begun has passed this check, and has used up part of that room.
   */
  private void checkSpace(Path folder, Position position, StoreSettings settings) {
    double factor =
        steps.stream()
            .filter(step -> step.format() > position.format())
            .mapToDouble(Step::spaceFactor)
            .sum();
    try (Stream<Path> files = Files.list(folder.resolve(Store.FILES))) {
      long storeBytes = files.mapToLong(file -> file.toFile().length()).sum();
      double neededBytes = factor * storeBytes + settings.maxLogBytes();
      long freeBytes = Files.getFileStore(folder).getUsableSpace();
      if (freeBytes < neededBytes) {
        throw new StoreException(
            "the migration of %s to data format %d needs %d MiB on its disk (with mesh.store.max-log), and %d MiB are free; free some space, and start again: nothing has been changed"
                .formatted(folder, format(), (long) Math.ceil(neededBytes / MIB), freeBytes / MIB));
      }
    } catch (IOException e) {
      throw new StoreException(
          "the free space for the migration of %s is unknown (%s); check the disk"
              .formatted(folder, Failures.describe(e)),
          e);
    }
  }
}
