package dev.mesh.pbft.link;

import com.typesafe.config.ConfigFactory;
import dev.mesh.client.KeyFile;
import dev.mesh.client.TextFile;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/**
 * A participant's Ed25519 key pair. It is a PEM file in the data folder, beside the store. When a
 * key is created, the store records its public key. If the file holds a key that the store has not
 * recorded, that key was used with a different store. This participant may then have cast votes
 * that the current store does not contain.
 *
 * @param privateKey in the form of PKCS#8
 * @param publicKey 32 bytes
 */
public record SigningKey(Bytes privateKey, Bytes publicKey) {
  public static final String FILE = "pbft-key.pem";
  static final String ALGORITHM = "Ed25519";
  private static final String MADE_HERE = "pbft-key";
  private static final String PRIVATE = "PRIVATE KEY";
  private static final String PUBLIC = "PUBLIC KEY";

  /** The X.509 form of a public key is this prefix followed by the key (RFC 8410). */
  private static final Bytes X509_PREFIX =
      Bytes.wrap(HexFormat.of().parseHex("302a300506032b6570032100"));

  public static SigningKey generate() {
    try {
      KeyPair pair = KeyPairGenerator.getInstance(ALGORITHM).generateKeyPair();
      return new SigningKey(
          Bytes.wrap(pair.getPrivate().getEncoded()), fromX509(pair.getPublic().getEncoded()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has Ed25519", e);
    }
  }

  /**
   * Returns the key in a data folder, and makes one if there is none. An existing key can be read
   * even while a peer is running on the folder.
   */
  public static SigningKey in(Path dataFolder) {
    if (Files.exists(dataFolder.resolve(FILE))) {
      return read(dataFolder.resolve(FILE));
    }
    try (Store store =
        Store.open(
            dataFolder,
            StoreSettings.of(ConfigFactory.defaultReference(SigningKey.class.getClassLoader())))) {
      return of(store);
    }
  }

  /**
   * Returns the key in a store's data folder, and makes one if there is none.
   *
   * @throws StoreException if the file cannot be used
   */
  public static SigningKey of(Store store) {
    Path file = store.folder().resolve(FILE);
    if (!Files.exists(file)) {
      SigningKey made = generate();
      new PeerIdentity(store).putMeta(MADE_HERE, made.publicKey.toArray());
      made.write(file);
    }
    return read(file);
  }

  /** Makes a further key for a store, and writes the key to a file. */
  static SigningKey makeNext(Store store, Path file) {
    SigningKey made = generate();
    new PeerIdentity(store).putMeta(made.recordName(), made.publicKey.toArray());
    made.write(file);
    return made;
  }

  private String recordName() {
    return MADE_HERE + "/" + HexFormat.of().formatHex(publicKey.toArray());
  }

  public boolean wasMadeWith(Store store) {
    return PeerIdentity.meta(store, recordName())
        .or(() -> PeerIdentity.meta(store, MADE_HERE))
        .map(Bytes::wrap)
        .equals(Optional.of(publicKey));
  }

  private void write(Path file) {
    try {
      Path draft =
          Files.createTempFile(file.getParent(), FILE, ".new"); // only its owner can read it
      String pem =
          KeyFile.block(PRIVATE, privateKey.toArray()) + KeyFile.block(PUBLIC, toX509(publicKey));
      Files.writeString(draft, pem, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
      FileTrees.sync(file.getParent());
    } catch (IOException e) {
      throw new StoreException(
          "cannot write the key %s: %s".formatted(file, Failures.describe(e)), e);
    }
  }

  static SigningKey read(Path file) {
    try {
      String pem = TextFile.read(file).text();
      return new SigningKey(
          Bytes.wrap(KeyFile.blocks(pem, PRIVATE).get(0)),
          fromX509(KeyFile.blocks(pem, PUBLIC).get(0)));
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new StoreException(
          "the key %s is unreadable or damaged; replace it with your copy".formatted(file), e);
    }
  }

  static byte[] toX509(Bytes key) {
    return new BinaryWriter(64).append(X509_PREFIX).append(key).done().toArray();
  }

  static Bytes fromX509(byte[] encoded) {
    Bytes key = Bytes.wrap(encoded, X509_PREFIX.length(), encoded.length - X509_PREFIX.length());
    if (!Arrays.equals(encoded, toX509(key))) {
      throw new IllegalArgumentException("the key is not an Ed25519 key");
    }
    return key;
  }
}
