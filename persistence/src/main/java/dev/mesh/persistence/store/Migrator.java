package dev.mesh.persistence.store;

import java.nio.file.Path;
import java.util.ServiceLoader;

/**
 * Brings a store to the one data format that the rest of this build knows. Migrations read and
 * write through this package, so the store finds their implementation as a service.
 */
public interface Migrator {
  /**
   * Returns whether this build can read a store as it is.
   *
   * @param meta a reader of {@link Keyspace#META}
   * @throws StoreException if no migration leads from the store's format to this build's format
   */
  boolean isReadable(Path folder, StoreReader meta);

  /** Returns whether {@link #migrate} would change a store that is not new. */
  boolean needsMigration(Path folder, StoreReader meta);

  /**
   * Checks that {@link #migrate} can run. Changes nothing.
   *
   * @param meta a reader of {@link Keyspace#META}
   * @throws StoreException as {@link #isReadable}, or if the disk has too little space
   */
  void check(Path folder, StoreReader meta, StoreSettings settings);

  /**
   * Migrates a store, or continues an interrupted migration. Marks a new store with this build's
   * format. Blocks.
   */
  void migrate(Store store);

  /** Returns the migrations of this build. */
  static Migrator installed() {
    return ServiceLoader.load(Migrator.class, Migrator.class.getClassLoader())
        .findFirst()
        .orElseThrow(() ->
            new StoreException(
                "META-INF/services/%s of mesh-persistence is not on the class path; keep that file when you repack the jar"
                    .formatted(Migrator.class.getName())));
  }
}
