package sshcreds

import "testing"

func TestValuesSavedByPowerShell(t *testing.T) {
	value := []byte("\xff\xfec\x00i\x00\r\x00\n\x00")
	if c, problem := Parse("lab", map[string][]byte{userKey: value, passwordKey: value}, testTime); problem != nil || c.User != "ci" || c.Password != "ci" {
		t.Errorf("got %+v, %v", c, problem)
	}
}
