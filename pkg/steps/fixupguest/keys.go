package fixupguest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Both places hold keys that open the guest. The second is the machine config
// operator's; all files here are written as core, for the operator removes a
// .ssh that core does not own.
const (
	authorizedKeys = "/home/core/.ssh/authorized_keys"
	keyFragments   = "/home/core/.ssh/authorized_keys.d"
	ignitionKeys   = keyFragments + "/ignition"
)

// swapKeys leaves the instance's key as the only one, in the operator's file.
// The machine config daemon deletes all other key files at an update, and
// restores the bundle's key if it finds authorized_keys without its own file.
func (f *fixup) swapKeys(ctx context.Context) error {
	present, err := f.readKeys(ctx, ignitionKeys)
	if err != nil {
		return err
	}
	if err := f.authorize(ctx, present); err != nil {
		return err
	}
	if !f.isOurs(present) {
		if err := f.link.Write(ctx, guest.Core, ignitionKeys, 0o600, f.id.authorized); err != nil {
			return err
		}
	}
	_, err = f.link.Run(ctx, guest.Command{
		Doing: "delete the other key files", Line: "rm -f " + authorizedKeys + " && find " + keyFragments + " -mindepth 1 ! -name ignition -delete",
	})
	if err != nil {
		return err
	}
	return f.proveBootKeyDead(ctx)
}

// authorize adds the instance's key and logs in with it, before any other is removed.
func (f *fixup) authorize(ctx context.Context, present []byte) error {
	if !slices.ContainsFunc(bytes.Split(present, []byte("\n")), f.isOurs) {
		if _, err := f.link.Run(ctx, guest.Command{Doing: "create " + keyFragments, Line: "mkdir -p -m 700 " + keyFragments}); err != nil {
			return err
		}
		if err := f.link.Write(ctx, guest.Core, ignitionKeys, 0o600, appendLine(present, f.id.authorized)); err != nil {
			return err
		}
	}
	works, err := f.dialer.Accepts(ctx, f.id.instanceKey)
	if err == nil && !works {
		return fmt.Errorf("the guest does not accept the instance's key though %s has it", ignitionKeys)
	}
	return err
}

func (f *fixup) isOurs(line []byte) bool {
	return bytes.Equal(bytes.TrimSpace(line), bytes.TrimSpace(f.id.authorized))
}

func (f *fixup) readKeys(ctx context.Context, file string) ([]byte, error) {
	present, err := f.link.Read(ctx, guest.Core, file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return present, err
}

// stubborn is how often a swap may turn out to be undone. The machine config
// operator brings the key back as long as 99-master-ssh has it, which a step
// that was killed in between leaves behind.
const stubborn = 20

// proveBootKeyDead shows that a fresh connection with the boot key alone fails.
func (f *fixup) proveBootKeyDead(ctx context.Context) error {
	alive, err := f.dialer.Accepts(ctx, f.id.bootKey)
	if err != nil {
		return err
	}
	if !alive {
		return nil
	}
	if f.alive++; f.alive < stubborn {
		return errors.New("the guest still accepts the bundle's SSH key after the swap")
	}
	return step.InfraError("the guest still accepts the bundle's public SSH key after the swap: its SSH server reads keys from a location that this version does not support")
}

func appendLine(content, line []byte) []byte {
	content = slices.Clone(content)
	if len(content) > 0 && content[len(content)-1] != '\n' {
		content = append(content, '\n')
	}
	return append(content, line...)
}
