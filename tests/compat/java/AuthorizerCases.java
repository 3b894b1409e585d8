import java.io.PrintWriter;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.metadata.authorizer.*;
import org.apache.kafka.server.authorizer.*;

/**
 * Writes random ACL changes and requests with the decisions of Kafka's StandardAuthorizer. Arguments: seed, number of requests, file.
 * src/security/authorizer/authorizer_test.cc replays the file. Its lines have these fields, separated by tabs:
 *
 *   new     allow.everyone.if.no.acl.found, the super user
 *   add     id, resource type, name, pattern type, principal, host, operation, permission
 *   remove  id
 *   ask     principal, address, resource type, name, the allowed operations, an operation, whether it is allowed on any resource
 */
public class AuthorizerCases {
    static final String[] LETTERS = {"a", "a", "b", "\u00e9", "."};
    static final String[] PRINCIPALS = {"User:a", "User:a", "User:b", "User:*", "User:a:b", "Group:a", "Group:*", "User:*", "User:root"};
    static final String[] ADDRESSES = {"10.0.0.1", "10.0.0.130", "10.1.2.3", "::1", "2001:db8::5", "::ffff:10.0.0.1"};
    static final String[] HOSTS = {"10.0.0.1", "10.0.0.0/8", "10.0.0.128/25", "10.0.0.1/32", "0.0.0.0/0", "010.0.0.0/24", "010.0.0.1",
        "10.0.0.0/33", "::1", "0:0:0:0:0:0:0:1", "2001:db8::/32", "2001:db8::4/127", "[2001:db8::]/+64", "::/0", "::ffff:10.0.0.0/104", "host"};
    static Random random;

    record Sender(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
        public String listenerName() { return "PLAINTEXT"; }
        public SecurityProtocol securityProtocol() { return SecurityProtocol.PLAINTEXT; }
        public int requestType() { return 0; }
        public int requestVersion() { return 0; }
        public String clientId() { return ""; }
        public int correlationId() { return 0; }
    }

    static String pick(String[] choices) {
        return choices[random.nextInt(choices.length)];
    }

    // No longer name begins with *: Kafka does not apply wildcard ACLs to those, and Moldau does.
    static String name(int shortest) {
        if (random.nextInt(8) == 0) return "*";
        if (random.nextInt(50) == 0) return "a".repeat(249);
        StringBuilder name = new StringBuilder();
        for (int length = shortest + random.nextInt(4); length > 0; length--) name.append(pick(LETTERS));
        return name.toString();
    }

    static ResourceType type() {
        return ResourceType.fromCode((byte) (2 + random.nextInt(random.nextInt(4) == 0 ? 6 : 2)));
    }

    static AclOperation operation(int first) {
        return AclOperation.fromCode((byte) (first + random.nextInt(random.nextBoolean() ? 3 : 16 - first)));
    }

    static void line(PrintWriter out, Object... fields) {
        out.println(String.join("\t", Arrays.stream(fields).map(String::valueOf).toList()));
    }

    static void change(PrintWriter out, StandardAuthorizer authorizer, Map<Long, StandardAcl> acls, long id) {
        if (!acls.isEmpty() && random.nextInt(4) == 0) {
            long removed = new ArrayList<>(acls.keySet()).get(random.nextInt(acls.size()));
            acls.remove(removed);
            authorizer.removeAcl(new Uuid(1, removed));
            line(out, "remove", removed);
            return;
        }
        StandardAcl acl = new StandardAcl(type(), name(1), random.nextBoolean() ? PatternType.LITERAL : PatternType.PREFIXED, pick(PRINCIPALS),
            random.nextBoolean() ? "*" : pick(HOSTS), operation(2), random.nextInt(3) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW);
        if (acls.containsValue(acl)) return;
        acls.put(id, acl);
        authorizer.addAcl(new Uuid(1, id), acl);
        line(out, "add", id, acl.resourceType().code(), acl.resourceName(), acl.patternType().code(), acl.principal(), acl.host(),
            acl.operation().code(), acl.permissionType().code());
    }

    static void ask(PrintWriter out, StandardAuthorizer authorizer, List<StandardAcl> acls) throws Exception {
        // Most requests resemble an ACL, so that some rule applies.
        StandardAcl like = acls.isEmpty() || random.nextInt(4) == 0 ? null : acls.get(random.nextInt(acls.size()));
        String principal = (like == null ? pick(PRINCIPALS) : like.principal()).replace("User:*", "User:b"), address = pick(ADDRESSES);
        String name = like == null || like.resourceName().equals("*") ? name(0) : like.resourceName() + (random.nextInt(3) == 0 ? pick(LETTERS) : "");
        String[] parts = principal.split(":", 2);
        Sender sender = new Sender(new KafkaPrincipal(parts[0], parts[1]), InetAddress.getByName(address));
        ResourcePattern resource = new ResourcePattern(like == null ? type() : like.resourceType(), name, PatternType.LITERAL);
        int allowed = 0;
        for (byte code = 3; code <= 15; code++) {
            Action action = new Action(AclOperation.fromCode(code), resource, 1, false, false);
            if (authorizer.authorize(sender, List.of(action)).get(0) == AuthorizationResult.ALLOWED) allowed |= 1 << code;
        }
        AclOperation onAny = operation(3);
        boolean any = authorizer.authorizeByResourceType(sender, onAny, resource.resourceType()) == AuthorizationResult.ALLOWED;
        line(out, "ask", principal, address, resource.resourceType().code(), resource.name(), allowed, onAny.code(), any ? 1 : 0);
    }

    public static void main(String[] arguments) throws Exception {
        random = new Random(Long.parseLong(arguments[0]));
        try (PrintWriter out = new PrintWriter(arguments[2], StandardCharsets.UTF_8)) {
            for (int left = Integer.parseInt(arguments[1]); left > 0; ) {
                boolean allowEveryone = random.nextInt(3) == 0;
                StandardAuthorizer authorizer = new StandardAuthorizer();
                authorizer.configure(Map.of("super.users", "User:root", "allow.everyone.if.no.acl.found", allowEveryone));
                authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
                authorizer.completeInitialLoad();
                line(out, "new", allowEveryone ? 1 : 0, "User:root");
                Map<Long, StandardAcl> acls = new TreeMap<>();
                for (int step = 0; step < 200 && left > 0; step++) {
                    if (random.nextBoolean()) change(out, authorizer, acls, step);
                    ask(out, authorizer, new ArrayList<>(acls.values()));
                    left--;
                }
            }
        }
    }
}
