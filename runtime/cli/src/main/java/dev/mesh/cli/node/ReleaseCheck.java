package dev.mesh.cli.node;

import com.typesafe.config.Config;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.persistence.store.Migrator;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.discovery.Contact;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps a data folder from being migrated while its mesh runs a release with another protocol
 * version. After the migration, the peer could neither join that mesh nor go back to its old build.
 *
 * @param config the configuration from {@link MeshNode#configuration}
 */
record ReleaseCheck(Migrator migrator, Config config) implements Migrator {
  @Override
  public void check(Path folder, StoreReader meta, StoreSettings settings) {
    migrator.check(folder, meta, settings);
    if (migrator.needsMigration(folder, meta)) {
      List<String> contacts = PeerMetadata.contactsIn(meta).stream().map(Contact::address).toList();
      List<String> others = new Doctor(config).findOtherReleases(contacts);
      if (!others.isEmpty()) {
        throw new StoreException(
            ("the peers at %s run a release with another protocol version; stop all peers of the"
                    + " mesh, then start all with the newer release; %s has not been migrated, so"
                    + " its old build can still start on it")
                .formatted(others, folder));
      }
    }
  }

  @Override
  public boolean needsMigration(Path folder, StoreReader meta) {
    return migrator.needsMigration(folder, meta);
  }

  @Override
  public boolean isReadable(Path folder, StoreReader meta) {
    return migrator.isReadable(folder, meta);
  }

  @Override
  public void migrate(Store store) {
    migrator.migrate(store);
  }
}
