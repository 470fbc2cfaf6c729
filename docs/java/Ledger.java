import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.security.*;
import java.security.spec.*;
import java.time.Duration;
import java.util.*;
import java.util.regex.Pattern;

/** Signs and submits transactions. Run it as docs/applications.md describes. */
public class Ledger {
  static final String CHAIN_ID = System.getenv("CHAIN_ID");
  static final String[] NODES = System.getenv().getOrDefault("NODES", "http://127.0.0.1:7401").split(",");
  /** After these errors, the outcome is open or the node is busy: send the same bytes again. */
  static final Pattern TRY_AGAIN =
      Pattern.compile("\"code\":\"(NOT_FINAL_YET|BUSY|(POOL|MEMBER|SENDER)_FULL|RATE_LIMITED|SYNCING)\"");

  public static void main(String[] args) throws Exception {
    Account account = new Account(Path.of("account.key"));
    System.out.println(switch (args.length == 0 ? "key" : args[0]) {
      case "pay" -> account.send(args[1], transfer(args[2], args[3], new BigInteger(args[4])));
      case "record" -> account.send(args[1], capture(Files.readAllBytes(Path.of(args[2]))));
      default -> "ed25519:" + HexFormat.of().formatHex(account.publicKey, 1, 33) + "\n" + addressText(account.address);
    });
  }

  static byte[] transfer(String token, String to, BigInteger baseUnits) {
    return operation("tokens.transfer", new Encoder().text(token).raw(parseAddress(to)).amount(baseUnits));
  }

  static byte[] capture(byte[] event) {
    return operation("supply.capture", new Encoder().integer(0).bytes(event).integer(0));
  }

  static byte[] operation(String kind, Encoder payload) {
    return new Encoder().text(kind).bytes(payload.toBytes()).toBytes();
  }

  static class Account {
    final PrivateKey privateKey;
    final byte[] publicKey; // with its type in front
    final byte[] address;

    /** Reads the key from a file, or creates both. */
    Account(Path file) throws Exception {
      if (!Files.exists(file)) {
        KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        Files.write(file, List.of(base64(pair.getPrivate().getEncoded()), base64(pair.getPublic().getEncoded())));
      }
      List<byte[]> lines = Files.readAllLines(file).stream().map(Base64.getDecoder()::decode).toList();
      privateKey = KeyFactory.getInstance("Ed25519").generatePrivate(new PKCS8EncodedKeySpec(lines.get(0)));
      byte[] x509 = lines.get(1); // ends with the 32 bytes of the key
      publicKey = new Encoder().integer(1).raw(Arrays.copyOfRange(x509, x509.length - 32, x509.length)).toBytes();
      byte[] hash = sha256(new Encoder().text("quorate/account/1").integer(1).integer(1).raw(publicKey));
      address = new Encoder().integer(1).integer(0).raw(hash).toBytes();
    }

    /** Signs an operation, sends it until its outcome is final, and returns the answer with the receipt. */
    String send(String name, byte[] operation) throws Exception {
      Objects.requireNonNull(CHAIN_ID, "set CHAIN_ID to the chainId in genesis.json");
      byte[] salt = new byte[8];
      new SecureRandom().nextBytes(salt);
      long validUntil = System.currentTimeMillis() + 300_000; // chain_getStatus returns the network's time as `now`
      Encoder transaction = new Encoder().text(CHAIN_ID).raw(address).integer(validUntil).raw(salt).integer(0);
      transaction.integer(2).raw(once(name, operation)).raw(operation);
      byte[] id = sha256(new Encoder().text("quorate/transaction/1").text(CHAIN_ID).raw(transaction.toBytes()));
      Signature signature = Signature.getInstance("Ed25519");
      signature.initSign(privateKey);
      signature.update(new Encoder().text("quorate/transaction-signature/1").text(CHAIN_ID).raw(id).toBytes());
      String tx = base64(transaction.integer(1).raw(publicKey).raw(signature.sign()).toBytes());
      for (int i = 0; ; i++) {
        try {
          String answer = call(NODES[i % NODES.length], "tx_submitAndWait", "{\"tx\":\"" + tx + "\"}");
          if (!TRY_AGAIN.matcher(answer).find()) return answer;
        } catch (IOException unreachable) {
          System.err.println(unreachable);
        }
        Thread.sleep(1000);
      }
    }

    /** Makes the ledger refuse other transactions of this account with the same name. */
    byte[] once(String name, byte[] operation) throws Exception {
      Encoder put = new Encoder().text(addressText(address) + "/once/" + name);
      put.bytes(sha256(new Encoder().integer(1).raw(operation)));
      put.integer(0); // no ttlMs
      put.integer(1).integer(0); // condition: absent
      return operation("kv.put", put);
    }
  }

  static String call(String node, String method, String params) throws Exception {
    String body = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"" + method + "\",\"params\":" + params + "}";
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(node)).timeout(Duration.ofSeconds(40));
    return HttpClient.newHttpClient()
        .send(request.POST(HttpRequest.BodyPublishers.ofString(body)).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }

  /** Writes values as docs/protocol/encoding.md describes. */
  static class Encoder {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    Encoder raw(byte[] value) {
      out.writeBytes(value);
      return this;
    }

    Encoder integer(long value) {
      for (; value > 127; value >>>= 7) out.write((int) (value & 127 | 128));
      out.write((int) value);
      return this;
    }

    Encoder bytes(byte[] value) {
      return integer(value.length).raw(value);
    }

    Encoder text(String value) {
      return bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    Encoder amount(BigInteger value) {
      if (value.signum() <= 0) throw new IllegalArgumentException("not above zero: " + value);
      byte[] bytes = value.toByteArray(); // can begin with a zero byte for the sign
      return bytes(bytes[0] == 0 ? Arrays.copyOfRange(bytes, 1, bytes.length) : bytes);
    }

    byte[] toBytes() {
      return out.toByteArray();
    }
  }

  static final String DIGITS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

  /** Returns an address as bech32m: 55 digits of five bits, and six of a checksum. */
  static String addressText(byte[] address) {
    BigInteger value = new BigInteger(address).shiftLeft(33);
    int checksum = 1;
    for (int each : new int[] {3, 3, 0, 17, 18}) checksum = addToChecksum(checksum, each); // the prefix "qr"
    for (int i = 60; i >= 0; i--) checksum = addToChecksum(checksum, digit(value, i));
    value = value.add(BigInteger.valueOf(checksum ^ 0x2bc830a3));
    StringBuilder text = new StringBuilder("qr1");
    for (int i = 60; i >= 0; i--) text.append(DIGITS.charAt(digit(value, i)));
    return text.toString();
  }

  static int digit(BigInteger value, int i) {
    return value.shiftRight(5 * i).intValue() & 31;
  }

  static int addToChecksum(int checksum, int digit) {
    int[] generator = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3};
    int next = (checksum & 0x1ffffff) << 5 ^ digit;
    for (int i = 0; i < 5; i++) if ((checksum >> 25 + i & 1) == 1) next ^= generator[i];
    return next;
  }

  static byte[] parseAddress(String text) {
    BigInteger value = BigInteger.ZERO;
    for (char each : text.replaceFirst("^qr1", "").toCharArray())
      value = value.shiftLeft(5).add(BigInteger.valueOf(DIGITS.indexOf(each)));
    byte[] address = value.shiftRight(33).toByteArray();
    if (!addressText(address).equals(text)) throw new IllegalArgumentException("not an address: " + text);
    return address;
  }

  static byte[] sha256(Encoder value) throws Exception {
    return MessageDigest.getInstance("SHA-256").digest(value.toBytes());
  }

  static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
