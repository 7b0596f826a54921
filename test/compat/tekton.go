package compat

import (
	"cmp"
	"encoding/json"
	"path/filepath"
)

// tektonObject is the interface that Tasks and Pipelines share.
type tektonObject struct {
	Metadata struct{ Namespace, Name string }
	Spec     struct {
		Params, Results, Workspaces []struct {
			Name, Type string
			Default    json.RawMessage
			Optional   bool
		}
	}
}

func readTekton(tree string) (map[string]members, error) {
	found := map[string]members{}
	for folder, kind := range map[string]string{"tasks": "Task", "pipelines": "Pipeline"} {
		objects, err := readManifests[tektonObject](filepath.Join(tree, folder), kind)
		if err != nil {
			return nil, err
		}
		for _, o := range objects {
			found[kind+" "+filepath.Join(o.Metadata.Namespace, o.Metadata.Name)] = o.members()
		}
	}
	return found, nil
}

func (o tektonObject) members() members {
	found := members{}
	for _, p := range o.Spec.Params {
		found["param "+p.Name] = member{Type: cmp.Or(p.Type, "string"), Default: string(p.Default), Required: p.Default == nil}
	}
	for _, r := range o.Spec.Results {
		found["result "+r.Name] = member{Type: cmp.Or(r.Type, "string")}
	}
	for _, w := range o.Spec.Workspaces {
		found["workspace "+w.Name] = member{Required: !w.Optional}
	}
	return found
}
