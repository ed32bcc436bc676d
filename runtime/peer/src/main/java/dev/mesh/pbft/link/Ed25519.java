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
public final class Ed25519 implements PublicKeys {
  private static final Logger LOG = LoggerFactory.getLogger(Ed25519.class);
  private static final int SIGNATURE_BYTES = 64;

  /**
   * The number of verified signatures that are cached. Retransmissions and view changes repeat many
   * signatures.
   */
  private static final int REMEMBERED = 8192;

  private record Genuine(PeerId signer, Bytes content, Bytes signature) {}

  /** Holds the provider, so that it is chosen, and its warning logged, once and only on demand. */
  private static final class Fastest {
    static final Provider PROVIDER = fastestProvider();
  }

  private record Signer(PeerId self, PrivateKey key, Ed25519 all) implements Signatures {
    @Override
    public Bytes sign(Bytes content) {
      return all.sign(key, content);
    }

    @Override
    public boolean isValid(PeerId signer, Bytes content, Bytes signature) {
      return all.isValid(signer, content, signature);
    }
  }

  private final Provider provider;
  private final Map<PeerId, PublicKey> publicKeys;

  /**
   * A direct-mapped cache of verified signatures. Its entries are immutable, so the cache needs no
   * lock.
   */
  private final Genuine[] remembered = new Genuine[REMEMBERED];

  /**
   * @throws IllegalArgumentException if a key is invalid
   */
  public Ed25519(TrustList list) {
    this(list, Fastest.PROVIDER);
  }

  Ed25519(TrustList list, Provider provider) {
    this.provider = provider;
    this.publicKeys = decodeKeys(list, provider);
  }

  /**
   * Adds a participant's private key to the list's public keys.
   *
   * @throws IllegalArgumentException if the list does not have this key under this name
   */
  public Signatures signingAs(PeerId self, SigningKey key) {
    try {
      PrivateKey own =
          KeyFactory.getInstance(SigningKey.ALGORITHM, provider)
              .generatePrivate(new PKCS8EncodedKeySpec(key.privateKey().toArray()));
      Bytes probe = Bytes.utf8("probe");
      if (!isValid(self, probe, sign(own, probe))) {
        throw unlisted(self, key);
      }
      return new Signer(self, own, this);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("a key is invalid: " + Failures.describe(e), e);
    }
  }

  /** Returns the error for a participant whose key is not in its list. */
  public static IllegalArgumentException unlisted(PeerId self, SigningKey key) {
    return new IllegalArgumentException(
        """
        the list lacks the line '%s'; if you have a copy of this peer's listed key, put it back as %s in the data folder. \
        If the replicas have never run, add the line at all participants. \
        Otherwise put the line into the list that 'mesh trust list' prints, start this peer with that list, \
        and run 'mesh trust approve' at the replicas, as runtime/docs/coordination/byzantine.md shows\
        """
            .formatted(
                TrustList.line(self.value(), "HOST:PORT", key.publicKey()), SigningKey.FILE));
  }

  /**
   * Returns a list's keys, for checking a few signatures without loading Conscrypt.
   *
   * @throws IllegalArgumentException if a key is invalid
   */
  public static PublicKeys publicKeysOf(TrustList list) {
    return new Ed25519(list, jdkProvider());
  }

  /** Throws {@link IllegalArgumentException} unless each key is a point of the curve. */
  public static void checkKeys(TrustList list) {
    for (Map.Entry<PeerId, PublicKey> it : decodeKeys(list, jdkProvider()).entrySet()) {
      try {
        Signature.getInstance(SigningKey.ALGORITHM, jdkProvider()).initVerify(it.getValue());
      } catch (GeneralSecurityException e) {
        throw new IllegalArgumentException(
            "the key of '%s' is no Ed25519 key; copy its line again from 'mesh keys trust'"
                .formatted(it.getKey()),
            e);
      }
    }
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
              + " dependency org.conscrypt:conscrypt-openjdk-uber:2.10.0 at all replicas");
    }
    return jdkProvider();
  }

  static Provider jdkProvider() {
    return Security.getProviders("Signature." + SigningKey.ALGORITHM)[0];
  }

  private Bytes sign(PrivateKey privateKey, Bytes content) {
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
