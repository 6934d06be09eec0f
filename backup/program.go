package backup

import (
	"errors"
	"os"
)

// programFile is a program as it was at one time.
type programFile struct {
	path string
	info os.FileInfo
	err  error
}

var startedFrom = statProgram(os.Executable())

func statProgram(path string, err error) programFile {
	file := programFile{path: path, err: err}
	if err == nil {
		file.info, file.err = os.Stat(path)
	}

	return file
}

// checkUnchanged refuses to start this program by its path after an upgrade: the worker would be of another version.
func (f programFile) checkUnchanged(program string) error {
	if f.err != nil || program != f.path {
		return nil
	}

	now, err := os.Stat(program)
	if err != nil || !os.SameFile(now, f.info) || now.Size() != f.info.Size() {
		return errors.New("the fathom binary was replaced after it started: restart fathom")
	}

	return nil
}
