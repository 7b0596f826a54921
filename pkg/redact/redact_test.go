package redact

import (
	"strings"
	"testing"
)

func TestCredentialsDisappear(t *testing.T) {
	const canary = "Q2FuYXJ5"
	for name, text := range map[string]string{
		"a private key":                 "key:\n-----BEGIN EC PRIVATE KEY-----\n" + canary + "\n-----END EC PRIVATE KEY-----\n",
		"half a private key":            "-----BEGIN OPENSSH PRIVATE KEY-----\n" + canary,
		"a token of a kubeconfig":       "users:\n- user:\n    token: " + canary,
		"key data of a kubeconfig":      "client-key-data: " + canary,
		"a pull secret":                 `{"auths":{"quay.io":{"auth":"` + canary + `","email":"a@b"}}}`,
		"a pull secret inside a string": `{\"auths\":{\"quay.io\":{\"auth\":\"` + canary + `\"}}}`,
		"a pull secret as YAML":         "auth: " + canary + "==",
		"a password":                    "kubeadmin-password=" + canary,
		"a password hash":               "developer:$2y$10$" + canary + "./abc",
		"an Authorization header":       "Authorization: Bearer " + canary,
		"a URL":                         "https://user:" + canary + "@registry.example.com/v2",
		"a URL with a user alone":       "https://" + canary + "@registry.example.com/v2",
		"a URL that was signed":         "GET https://s3.example.com/disk.qcow2?X-Amz-Signature=" + canary + "&x=1: 403",
		"a URL in quotes":               `Get "https://s3.example.com/disk.qcow2?sig=` + canary + `": EOF`,
		"a URL in JSON":                 `{"message":"Get \"docker://s3.example.com/disk?a=1\u0026sig=` + canary + `\""}`,
		"a fragment":                    "https://example.com/#token-" + canary,
	} {
		if got := Text(text); strings.Contains(got, canary) || !strings.Contains(got, Mark) {
			t.Errorf("%s: %q", name, got)
		}
	}
	for text, want := range map[string]string{
		"https://h/p?sig=x: cut after 5": "https://h/p?[redacted]: cut after 5",
		"see https://h/p.":               "see https://h/p.",
		"a?b://c d?e":                    "a?b://c d?e",
		"a@b https://h:443/c@d?e=f":      "a@b https://h:443/c@d?[redacted]",
	} {
		if got := URLs(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
	if got := Text("abcde-fghij-klmno-pqrst"); got != Mark {
		t.Errorf("a kubeadmin password is %q", got)
	}
	sums := "the bundle's SHA-256 is " + strings.Repeat("0a", 32) + ", the list says " + strings.Repeat("b1", 32)
	if got := Text(sums); got != sums {
		t.Errorf("checksums are no secrets: %q", got)
	}
	plain := "kubelet: node crc is NotReady; sshd: Accepted publickey for core; authentication operator is Available"
	if got := Text(plain); got != plain {
		t.Errorf("removed too much: %q", got)
	}
}

func TestKubeadmCredentialsDisappear(t *testing.T) {
	const token = "abc123.0123456789abcdef"
	key := strings.Repeat("5e", 32)
	for _, text := range []string{
		token,
		"kubeadm join 192.0.2.1:6443 --token " + token + " --discovery-token-ca-cert-hash sha256:" + strings.Repeat("0a", 32) + " --certificate-key " + key,
		`{"log":"created\n` + token + `\n"}`,
		"token-secret: " + token[7:],
		key,
		"checksum verified\n[upload-certs] Using certificate key:\n" + key,
		`sha256 {"certificateKey":"` + key + `"}`,
		"/var/lib/keys/" + key,
		"using password: " + token[7:] + " for root",
		"https://h/p?timeout=5s&sig=" + token[7:],
		"https://h/p?timeout=5s;sig=" + token[7:],
		"wJalrXUtnFEMI/K7MDENG/bPxRfiCY/" + token[7:],
	} {
		got := Text(text)
		if strings.Contains(got, token[7:]) || strings.Contains(got, key) {
			t.Errorf("%q became %q", text, got)
		}
		if again := Text(got); again != got {
			t.Errorf("a second pass changed %q to %q", got, again)
		}
	}
}

func TestCausesAndPathsStay(t *testing.T) {
	sum := strings.Repeat("0a", 32)
	for _, text := range []string{
		"get token: connection refused",
		"read password: EOF",
		"authentication Available=False OAuthServerRouteEndpointAccessibleController_SyncError",
		"auth: permission denied",
		`create token: Post "https://192.0.2.1:6443/api": context deadline exceeded`,
		"the registry requires basic authentication",
		`Get "https://10.96.0.1:443/api/v1/namespaces/default/persistentvolumeclaims/disk?timeout=30s&limit=500": EOF`,
		"download https://github.com/containernetworking/plugins/releases/download/v1.9.1/cni.tgz: 404",
		"checksum mismatch for kubeadm: got " + sum + ", want " + sum,
		"pull registry.k8s.io/pause@sha256:" + sum,
		"open /var/lib/containerd/content/blobs/sha256/" + sum,
	} {
		if got := Text(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestTheTextAroundACredentialStays(t *testing.T) {
	const (
		header = "-----BEGIN CERTIFICATE-----"
		key    = "-----BEGIN PRIVATE KEY-----"
		block  = header + "\nMIIB\n-----END CERTIFICATE-----"
		crash  = "\npanic: boom\n\ngoroutine 1 [running]:\nFAIL\n"
	)
	id, full := strings.Repeat("0a", 32), strings.Repeat("Q2Fu", 16)
	short, far := id[:12]+Mark, strings.Repeat(crash, 30)
	for name, tt := range map[string]struct{ text, want string }{
		"a shortened certificate":     {`"ca.crt": "` + header + `\nMIIB"...,` + crash, `"ca.crt": "` + Mark + crash},
		"a header before a block":     {header + crash + block + crash, Mark + crash + Mark + crash},
		"a header far from an end":    {header + far + "-----END X-----", Mark + far + "-----END X-----"},
		"an error that names a key":   {"error: no " + key + " found" + crash, "error: no " + Mark + crash},
		"a key without its end":       {key + "\n2 " + full + crash, Mark + "\n2 " + Mark + crash},
		"IDs after a header":          {header + "\nid " + id + "\nid none", Mark + "\nid " + short + "\nid none"},
		"a password after a boolean":  {`"token":false,"passwd":"a b",1`, `"token":false,"passwd":` + Mark + ",1"},
		"a boolean after a plain key": {"password=true,x y", "password=" + Mark + " y"},
		"a word that begins as null":  {`"password": nullify y`, `"password": ` + Mark + " y"},
		"a container's ID":            {"containerd://" + id, "containerd://" + short},
		"an ID in a path":             {"open /run/tasks/" + id + "/rootfs", "open /run/tasks/" + short + "/rootfs"},
		"an image's tag":              {"app:" + id, "app:" + short},
		"one digit more":              {"id " + id + "0", "id " + Mark},
		"digits without a text":       {id, Mark},
		"a key beside a checksum":     {"sha256:" + id + " secret=" + id, "sha256:" + id + " secret=" + Mark},
		"a key on the next line":      {"1 Using certificate key:\n2 " + id, "1 Using certificate key:\n2 " + Mark},
		"a key in a list of errors":   {"hvs." + full + `\n\t* denied`, "hvs." + Mark + `\n\t* denied`},
		"a key as a subtest":          {"--- FAIL: TestLogin/" + full, "--- FAIL: " + Mark},
	} {
		for _, redact := range []func(string) string{Text, Log} {
			if got := redact(tt.text); got != tt.want {
				t.Errorf("%s: got %q, want %q", name, got, tt.want)
			}
		}
	}
}

func TestNoLineOfACutKeyStays(t *testing.T) {
	const (
		header, end = "-----BEGIN EC PRIVATE KEY-----\n", "-----END EC PRIVATE KEY-----\n"
		part        = "Q2FuYXJ5b2Yx"
		evidence    = "CrashLoopBackOff reconcileID=0c1d2e3f4a5b at 03:04:05.123456789Z in /var/lib/kubelet/pods\n" +
			"crypto/x509.ParsePKCS8PrivateKey({0xc000123456, 0x1})\n--- FAIL: TestP256KeyIsRead\n"
	)
	full := strings.Repeat(part, 6)[:64]
	for name, text := range map[string]string{
		"narrow lines":           "1 " + header + "2 " + part + "\n3 " + part + "\n4 " + part + "\n",
		"narrow lines, no start": "1 " + part + "\n2 " + part + "\n3 " + part + "\n4 " + end,
		"a foreign line":         header + full + "\nStarting workers\n" + part + "\n",
		"a quoted last line":     "msg=" + header + "msg=" + full + "\nmsg=\"" + part + "==\"\n",
		"the value of a name":    "token: " + header + full + "\n" + part + "\n",
		"a comment of PGP":       "-----BEGIN PGP PRIVATE KEY BLOCK-----\nComment: a b\n\n" + part + "\n",
		"chunks of go-cmp":       "  `" + header + "- `" + part + `\n` + part + "`,\n+ `" + part + `\nQ2Fu` + "`,\n",
	} {
		got := Log(evidence + text + evidence)
		if strings.Contains(got, "Q2Fu") || strings.Count(got, evidence) != 2 {
			t.Errorf("%s: got %q", name, got)
		}
	}
	far := header + strings.Repeat("a line.\n", maxPEMLines) + "build " + part
	if got := Log(far); !strings.HasSuffix(got, part) {
		t.Errorf("a word that is far from a key is removed: %q", got)
	}
}

func TestLiteralsTestNamesAndStackFramesStay(t *testing.T) {
	const pkg = "github.com/GoogleCloudPlatform/operator/internal/controller"
	for _, text := range []string{
		`{"automountServiceAccountToken":false,"auth":true,"password":null}`,
		`{\"token\": true, \"name\":\"a\"}`,
		"pull ghcr.io/external-secrets@sha256:" + strings.Repeat("0a", 32),
		"--- FAIL: TestALogKeepsItsEndIfItsStartCannotBeReadOverHTTP2 (0.00s)",
		"=== RUN   TestReconcileDeployment/CreatesAServiceIfItIsMissing",
		"open /tmp/TestALogKeepsItsEndIfItsStartCannotBeRead1234/001/a",
		pkg + ".(*Reconciler).reconcileHorizontalPodAutoscalerOfDeployment(0xc000123456)",
		pkg + ".(*Reconciler[...]).Reconcile",
		pkg + ".Run.func1()",
		"created by " + pkg + ".Start in goroutine 1",
		"\t/src/" + pkg + "/run.go:12 +0x1d",
		`{"stacktrace":"` + pkg + `.Run\n\t/src/` + pkg + `/run.go:12"}`,
		"\tat org.example.AbstractAutowireCapableBeanFactoryPostProcessor.run(Main.java:12)",
	} {
		if got := Text(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}
