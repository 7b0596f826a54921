package bundle

import (
	"crypto"
	"encoding/json"
	"flag"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	okdVersion = "4.22.0-okd-scos.6"
	okdFile    = "crc_okd_libvirt_" + okdVersion + "_amd64.crcbundle"
	okdImage   = "quay.io/crcont/okd-bundle:" + okdVersion
)

// okdBench reaches only its own registry, whatever host is named.
func okdBench(t *testing.T) *bench {
	b := newBench(t)
	b.registry()
	b.source.Preset, b.source.Version = v1alpha1.PresetOKD, okdVersion
	return b
}

func TestEachPresetTrustsItsPublisher(t *testing.T) {
	for preset, want := range map[v1alpha1.CRCPreset]string{
		"":                 "567E347AD0044ADE55BA8A5F199E2F91FD431D51",
		v1alpha1.PresetOKD: "B84655BFAC1C8E067FD9CA87DC7EAC400A1BFDFB",
	} {
		keys, err := signers(preset, "")
		if err != nil || len(keys) != 1 || fingerprint(keys[0]) != want {
			t.Fatalf("preset %q: %d keys: %v", preset, len(keys), err)
		}
		signing := keys.KeysByIdUsage(keys[0].PrimaryKey.KeyId, packet.KeyFlagSign)
		if len(signing) != 1 || spent(signing[0], &packet.Signature{}, time.Date(2032, 1, 1, 0, 0, 0, 0, time.UTC)) != nil {
			t.Errorf("preset %q: its key cannot verify bundles until 2032", preset)
		}
	}
}

func TestPublishedOKDBundlesMustBeSigned(t *testing.T) {
	who, stranger := newSigner(t, packet.PubKeyAlgoEdDSA), newSigner(t, packet.PubKeyAlgoEdDSA)
	content := bundletest.Default()
	for name, tt := range map[string]struct {
		signature       []byte
		change          func(*Source)
		origin, refused string
	}{
		"by a trusted key":        {signature: who.signFile(t, content, crypto.SHA512), origin: fingerprint(who.Entity)},
		"by a stranger":           {signature: stranger.signFile(t, content, crypto.SHA512), refused: "is not signed with crc's key"},
		"not at all":              {refused: "is not signed with crc's key"},
		"another bundle":          {signature: who.signFile(t, []byte("another"), crypto.SHA512), refused: "is invalid"},
		"not with a sha256":       {change: func(s *Source) { s.SHA256 = bundletest.SHA256(content) }, origin: guestcluster.OriginUnsigned},
		"not in a named registry": {change: func(s *Source) { s.BundleURL = imageScheme + okdImage }, origin: guestcluster.OriginUnsigned},
	} {
		t.Run(name, func(t *testing.T) {
			b, files := okdBench(t), map[string][]byte{okdFile: content}
			if tt.signature != nil {
				files[okdFile+".sig"] = tt.signature
			}
			b.pushAs(okdImage, files)
			if b.source.KeysDir = who.folder(t); tt.change != nil {
				tt.change(&b.source)
			}
			_, download, err := b.download()
			if err != nil {
				t.Fatal(err)
			}
			if _, err = download.Sum(); tt.refused != "" {
				wants(t, err, step.ExitUser, tt.refused)
			} else if err != nil || download.Origin() != tt.origin {
				t.Errorf("origin %q: %v", download.Origin(), err)
			}
		})
	}
}

func TestAMissingOKDBundle(t *testing.T) {
	_, _, err := okdBench(t).download()
	wants(t, err, step.ExitUser, okdImage, "no bundle of this version", "skopeo list-tags")
}

func TestPresetFlags(t *testing.T) {
	for want, args := range map[string][]string{
		"":                            {"--preset=okd"},
		"only for amd64":              {"--preset=okd", "--arch=arm64"},
		"microshift is not supported": {"--preset=microshift"},
		"preset must be okd":          {"--preset=openshift"},
		"does not apply to an image":  {"--preset=okd", "--sha256-url=https://mirror.example.com/sums"},
	} {
		s, flags := &Source{}, flag.NewFlagSet("", flag.ContinueOnError)
		s.Bind(flags)
		s.BindChecksum(flags)
		if err := flags.Parse(append([]string{"--version=" + okdVersion, "--arch=amd64", "--max-bundle-size=1Gi"}, args...)); err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(); want != "" {
			wants(t, err, step.ExitUser, want)
		} else if err != nil || s.Name() != "crc-okd-4.22.0-okd-scos.6-amd64" || s.URL() != imageScheme+okdImage {
			t.Errorf("%s from %s: %v", s.Name(), s.URL(), err)
		}
	}
}

func TestTypesOfAnOKDBundle(t *testing.T) {
	for kind, accepted := range map[string]bool{"okd": true, "okd_custom": true, "snc": false, "microshift": false} {
		info := bundletest.Info()
		info["type"], part(info, "clusterInfo")["openshiftVersion"] = kind, okdVersion
		raw, err := json.Marshal(info)
		if err == nil {
			_, err = ParseInfo(raw, &Source{Preset: v1alpha1.PresetOKD, Version: okdVersion, Arch: "amd64"})
		}
		if (err == nil) != accepted {
			t.Errorf("type %s: %v", kind, err)
		}
	}
}
