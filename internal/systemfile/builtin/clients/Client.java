import java.io.*;
import java.net.*;
import java.net.http.*;
import java.util.Base64;
import java.util.regex.*;

/** A Rift client for a store that serves GET and PUT /key/NAME. */
class Client {
    static final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    static final Pattern operation = Pattern.compile("\\{\"f\":\"(\\w+)\",\"key\":\"([^\"]*)\"(?:,\"value\":(.*))?\\}");

    static String operate(String f, String key, String value) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://" + System.getenv("ADDRESS") + "/key/" + key));
        if (f.equals("read")) {
            request.GET();
        } else if (f.equals("write")) {
            request.PUT(HttpRequest.BodyPublishers.ofString(value));
        } else if (f.equals("cas")) { // the value is [old,new]
            String[] pair = value.substring(1, value.length() - 1).split(",");
            request.PUT(HttpRequest.BodyPublishers.ofString(pair[1]));
            if (pair[0].equals("null")) request.header("If-None-Match", "*");
            else request.header("If-Match", pair[0]);
        } else {
            return result("fail", "unknown function " + f);
        }
        HttpResponse<byte[]> got;
        try {
            got = http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        } catch (ConnectException e) {
            return result("fail", "connect: " + e.getMessage()); // nothing was sent
        } catch (IOException e) {
            return result("info", e.toString());
        }
        int status = got.statusCode();
        if (f.equals("read") && status == 404) return "{\"type\":\"ok\",\"value\":null}";
        if (f.equals("read") && status < 300) { // Rift parses the value, and reports a damaged one
            return "{\"type\":\"ok\",\"base64\":\"" + Base64.getEncoder().encodeToString(got.body()) + "\"}";
        }
        if (f.equals("cas") && status == 412) return "{\"type\":\"mismatch\"}";
        if (status < 300) return "{\"type\":\"ok\"}";
        return result("info", status + " " + new String(got.body()));
    }

    static String result(String type, String error) {
        return "{\"type\":\"" + type + "\",\"error\":\"" + error.replaceAll("[\"\\\\\\p{Cntrl}]", " ") + "\"}";
    }

    public static void main(String[] args) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            Matcher op = operation.matcher(line);
            System.out.println(op.matches() ? operate(op.group(1), op.group(2), op.group(3)) : result("fail", "cannot parse the operation"));
        }
    }
}
