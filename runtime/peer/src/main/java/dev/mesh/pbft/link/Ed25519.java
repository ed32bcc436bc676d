package dev.mesh.pbft.link;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.Signatures;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.LinkedHashMap;
import java.util.Map;
import org.conscrypt.Conscrypt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and verifies signatures with Conscrypt (BoringSSL), which is more than ten times as fast
 * as the JDK. Uses the JDK's provider if Conscrypt, an optional dependency, is missing or does not
 * run on this platform. Thread-safe.
 */
public final class Ed25519 implements Signatures {
  private static final Logger LOG = LoggerFactory.getLogger(Ed25519.class);
  private static final int SIGNATURE_BYTES = 64;

  /**
   * The number of verified signatures that are cached. Retransmissions and view changes repeat many
   * signatures.
   */
  private static final int REMEMBERED = 8192;

  private record Genuine(PeerId signer, Bytes content, Bytes signature) {}

  private final PeerId self;
  private final Provider provider;
  private final PrivateKey privateKey;
  private final Map<PeerId, PublicKey> publicKeys;

  /**
   * A direct-mapped cache of verified signatures. Its entries are immutable, so the cache needs no
   * lock.
   */
  private final Genuine[] remembered = new Genuine[REMEMBERED];

  /**
   * @throws IllegalArgumentException if the list does not have this key under this name
   */
  public Ed25519(TrustList list, PeerId self, SigningKey key) {
    this(list, self, key, fastestProvider());
  }

  Ed25519(TrustList list, PeerId self, SigningKey key, Provider provider) {
    this.self = self;
    this.provider = provider;
    try {
      KeyFactory factory = KeyFactory.getInstance(SigningKey.ALGORITHM, provider);
      this.privateKey =
          factory.generatePrivate(new PKCS8EncodedKeySpec(key.privateKey().toArray()));
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("a key is invalid: " + Failures.describe(e), e);
    }
    this.publicKeys = decodeKeys(list, provider);
    Bytes probe = Bytes.utf8("probe");
    if (!isValid(self, probe, sign(probe))) {
      throw new IllegalArgumentException(
          """
          the list lacks the line '%s'; if this peer has lost its key, put the listed key back as %s in the data folder. \
          Add the line, at all participants, only for a new client or before the replicas first start. \
          After that, a new key or replica needs a backup and a restore, as runtime/docs/byzantine.md shows\
          """
              .formatted(
                  TrustList.line(self.value(), "HOST:PORT", key.publicKey()), SigningKey.FILE));
    }
  }

  /**
   * Returns a list's keys, for checking a few signatures without a private key.
   *
   * @throws IllegalArgumentException if a key is invalid
   */
  public static PublicKeys publicKeysOf(TrustList list) {
    Provider jdk = jdkProvider();
    Map<PeerId, PublicKey> keys = decodeKeys(list, jdk);
    return (signer, content, signature) ->
        keys.containsKey(signer) && verify(jdk, keys.get(signer), content, signature.toArray());
  }

  private static Map<PeerId, PublicKey> decodeKeys(TrustList list, Provider provider) {
    Map<PeerId, PublicKey> keys = new LinkedHashMap<>();
    try {
      KeyFactory factory = KeyFactory.getInstance(SigningKey.ALGORITHM, provider);
      for (TrustList.Participant it : list.participants().values()) {
        keys.put(
            it.name(), factory.generatePublic(new X509EncodedKeySpec(SigningKey.toX509(it.key()))));
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("a key is invalid: " + Failures.describe(e), e);
    }
    return keys;
  }

  private static Provider fastestProvider() {
    try {
      if (Conscrypt.isAvailable()) {
        return Conscrypt.newProvider();
      }
      LOG.warn("Conscrypt does not run on this platform, so pBFT uses the JDK's slow signatures");
    } catch (NoClassDefFoundError missing) {
      LOG.warn(
          "Conscrypt is not on the class path, so pBFT uses the JDK's slow signatures; add the"
              + " dependency org.conscrypt:conscrypt-openjdk-uber:2.9.0 at all replicas");
    }
    return jdkProvider();
  }

  static Provider jdkProvider() {
    return Security.getProviders("Signature." + SigningKey.ALGORITHM)[0];
  }

  @Override
  public PeerId self() {
    return self;
  }

  @Override
  public Bytes sign(Bytes content) {
    try {
      Signature signer = Signature.getInstance(SigningKey.ALGORITHM, provider);
      signer.initSign(privateKey);
      signer.update(content.toArray());
      return Bytes.wrap(signer.sign());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign with " + provider, e);
    }
  }

  @Override
  public boolean isValid(PeerId signer, Bytes content, Bytes signature) {
    if (!publicKeys.containsKey(signer) || signature.length() != SIGNATURE_BYTES) {
      return false;
    }
    byte[] copy = signature.toArray(); // the cache must not keep the whole message
    Genuine claimed = new Genuine(signer, content, Bytes.wrap(copy));
    int place = Math.floorMod(signature.hashCode(), REMEMBERED);
    if (claimed.equals(remembered[place])
        || verify(provider, publicKeys.get(signer), content, copy)) {
      remembered[place] = claimed;
      return true;
    }
    return false;
  }

  private static boolean verify(Provider provider, PublicKey key, Bytes content, byte[] signature) {
    try {
      Signature verifier = Signature.getInstance(SigningKey.ALGORITHM, provider);
      verifier.initVerify(key);
      verifier.update(content.toArray());
      return verifier.verify(signature);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
